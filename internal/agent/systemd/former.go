package systemd

import (
	"context"
	"os"
	"path"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"srr/internal/base/cgroup"
	"srr/internal/base/clock"
)

// With KillMode=process, a unit's stop may return while the hung program lives on. An init script's start then finds
// that process, and succeeds.

// formerProcesses are those that a unit had before its restart.
type formerProcesses struct {
	unit      state
	group     *cgroup.Group
	processes map[int]*os.Process // held by pidfd, so that a reused ID is not killed
}

// formerProgram has the former processes of each unit of a program.
type formerProgram []formerProcesses

// formerProgram lists the processes of the units that a stop would kill.
func (a *Agent) formerProgram(all, program members) (former formerProgram) {
	spared := a.spared(all).names()
	for _, s := range program {
		hasOwnGroup := path.Ext(s.id) == ".service" && s.cgroup != ""
		dir, err := a.bus.groupDir(s)
		if !hasOwnGroup || err != nil || slices.Contains(spared, s.id) {
			continue
		}
		f := formerProcesses{unit: s, group: cgroup.At(dir), processes: map[int]*os.Process{}}
		for _, pid := range f.group.Processes() {
			if p, err := os.FindProcess(pid); err == nil && pid > 0 {
				f.processes[pid] = p
			}
		}
		former = append(former, f)
	}
	return former
}

// survivors returns the former processes that are left, and whether the unit has others.
func (f formerProcesses) survivors() (pids []int, hasNewcomers bool) {
	all := f.group.Processes()
	for _, pid := range all {
		if p := f.processes[pid]; p != nil && p.Signal(syscall.Signal(0)) == nil {
			pids = append(pids, pid)
		}
	}
	return pids, len(all) > len(pids)
}

// has reports whether the survivors of some unit meet a condition.
func (p formerProgram) has(condition func(unit state, pids []int, hasNewcomers bool) bool) bool {
	return slices.ContainsFunc(p, func(f formerProcesses) bool {
		pids, hasNewcomers := f.survivors()
		return len(pids) > 0 && condition(f.unit, pids, hasNewcomers)
	})
}

func (p formerProgram) survives() bool { return p.has(func(state, []int, bool) bool { return true }) }

// listens tells the hung program from a bystander, such as a session, for which no recovery waits.
func (p formerProgram) listens() bool {
	return p.has(func(unit state, pids []int, _ bool) bool { return unit.hasListenerAmong(pids) })
}

// isUnreplaced reports whether a unit has former processes, and no others.
func (p formerProgram) isUnreplaced() bool {
	return p.has(func(_ state, _ []int, hasNewcomers bool) bool { return !hasNewcomers })
}

// endFormer kills the former processes that outlast the timeout, in the units that the restart has stopped. It outlives
// the call, because a new program that works need not wait for it. The channel is closed when it has finished.
func (a *Agent) endFormer(former formerProgram, timeout time.Duration, hasKilled *atomic.Bool) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for deadline := time.Now().Add(timeout); former.survives() && time.Now().Before(deadline); {
			time.Sleep(stoppedPoll)
		}
		ctx, cancel := clock.WithTimeout(context.Background(), a.bus.allow(killGrace))
		defer cancel()
		killed := slices.DeleteFunc(slices.Clone(former), func(f formerProcesses) bool { return !a.mustKill(ctx, f) })
		for _, f := range killed {
			hasKilled.Store(true) // first, since the restart may end at once
			f.kill()
		}
		for killed.survives() && pause(ctx, killPoll) {
		}
		for _, f := range former {
			for _, p := range f.processes {
				_ = p.Release() // cannot fail
			}
		}
	}()
	return done
}

// mustKill reports whether a unit has survivors, although the restart has stopped it.
func (a *Agent) mustKill(ctx context.Context, f formerProcesses) bool {
	if survivors, _ := f.survivors(); len(survivors) == 0 {
		return false
	}
	s, err := a.bus.state(ctx, f.unit.id)
	isUntouched := s.up() && s.invocation == f.unit.invocation
	return err == nil && !isUntouched
}

func (f formerProcesses) kill() {
	survivors, _ := f.survivors()
	for _, pid := range survivors {
		_ = f.processes[pid].Kill() // it may have exited
	}
}
