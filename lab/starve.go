package lab

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"
)

// Starve gives all present and future processes of a node idle priority, and keeps all CPUs busy with other work. (A
// control group limit would be simpler, but not every machine has that controller.)
func (l *Lab) Starve(node string) error {
	if _, err := l.topo.Node(node); err != nil {
		return err
	}
	for i := range runtime.NumCPU() {
		name := fmt.Sprintf("hog-%s-%d", node, i)
		cmd, err := l.command("lab", name, []string{"sh", "-c", "while :; do :; done"})
		if err != nil {
			return err
		}
		if err := l.launch(cmd, "lab", "lab/"+name); err != nil {
			return err
		}
	}
	return l.schedule(node, unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_IDLE})
}

// StopStarving undoes Starve.
func (l *Lab) StopStarving(node string) error {
	err := l.schedule(node, unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL})
	for i := range runtime.NumCPU() {
		if p, ok := l.process(fmt.Sprintf("lab/hog-%s-%d", node, i)); ok {
			err = errors.Join(err, p.Signal(sigkill))
		}
	}
	if p, ok := l.process(node + "/bfdd"); ok {
		err = errors.Join(err, l.prioritizeBFD(p))
	}
	return err
}

// schedule sets the scheduling policy of all threads on a node. Threads that exit meanwhile are ignored; new ones
// inherit the policy.
func (l *Lab) schedule(node string, attr unix.SchedAttr) error {
	for _, p := range l.PIDs(node) {
		threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.PID))
		if err != nil {
			continue
		}
		for _, t := range threads {
			tid, _ := strconv.Atoi(t.Name())
			if err := unix.SchedSetAttr(tid, &attr, 0); err != nil && !errors.Is(err, unix.ESRCH) {
				return fmt.Errorf("schedule %s on %s: %w", t.Name(), node, err)
			}
		}
	}
	return nil
}

// prioritizeBFD raises the priority of bfdd, because six nodes share the CPUs of one machine.
//
// FRR sleeps for whole milliseconds, and spins for the rest of the time until a timer: with 3 × 20 ms and real-time
// priority the six take a whole CPU. So for a measurement they may oversleep by a millisecond, which the kernel allows
// only without that priority.
func (l *Lab) prioritizeBFD(p Process) error {
	if !l.state.Measure {
		return unix.SchedSetAttr(p.PID, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_FIFO, Priority: 5}, 0)
	}
	proc := fmt.Sprintf("/proc/%d/", p.PID)
	// With autogroup scheduling only this priority counts. Not every kernel has it.
	_ = os.WriteFile(proc+"autogroup", []byte("-20"), 0)
	return errors.Join(
		unix.SchedSetAttr(p.PID, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL, Nice: -20}, 0),
		os.WriteFile(proc+"timerslack_ns", []byte("1000000"), 0),
	)
}
