// Package machine boots systemd as process 1 of a machine that is made of namespaces: its own processes, mounts,
// network, host name and control groups. It runs the host's programs; all writable files are in memory. It needs root,
// systemd and a cgroup2 hierarchy, and dies with the process that booted it, however that ends.
package machine

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"time"
)

// bootTimeout is for the whole boot; it takes one second on an idle host.
const bootTimeout = 30 * time.Second

//go:embed boot.sh
var bootScript string

// Machine is a running machine.
type Machine struct {
	pid   int // of its process 1, in the host's namespace
	group *group
	ended chan struct{}
	log   *bytes.Buffer // output of its process 1; complete when ended is closed
}

// Boot starts a machine and waits until systemd has nothing more to start. The given host directories appear in it at
// the same paths.
func Boot(ctx context.Context, directories ...string) (*Machine, error) {
	return BootFrom(ctx, "", directories...)
}

// BootFrom is Boot with the root file system in a directory. The machine's changes to it stay in memory.
func BootFrom(ctx context.Context, root string, directories ...string) (*Machine, error) {
	return boot(ctx, &Hardware{Root: root, Directories: directories})
}

func boot(ctx context.Context, h *Hardware) (*Machine, error) {
	g, err := newGroup()
	if err != nil {
		return nil, fmt.Errorf("boot machine: %w", err)
	}
	m := &Machine{group: g, ended: make(chan struct{}), log: &bytes.Buffer{}}
	if err := m.start(h.command()); err != nil {
		return nil, errors.Join(fmt.Errorf("boot machine: %w", err), m.Close())
	}
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	if err := m.await(ctx); err != nil {
		err = errors.Join(err, m.Close())
		return nil, fmt.Errorf("boot machine: %w\n%s", err, m.log)
	}
	return m, nil
}

func (m *Machine) start(argv []string) error {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = m.log, m.log
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC,
		UseCgroupFD: true, CgroupFD: int(m.group.lock.Fd()), Setsid: true, Pdeathsig: syscall.SIGKILL,
	}
	started := make(chan error)
	go func() {
		// Pdeathsig is sent when the thread ends that has started the process.
		runtime.LockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait()
		}
		close(m.ended)
	}()
	err := <-started
	if err == nil {
		m.pid = cmd.Process.Pid
	}
	return err
}

// await waits until systemd answers that it has started everything.
func (m *Machine) await(ctx context.Context) error {
	for {
		look, err := m.Command(ctx, "systemctl", "is-system-running", "--wait")
		if err != nil {
			return err
		}
		out, _ := look.Output()
		switch state := string(bytes.TrimSpace(out)); state {
		case "running":
			return nil
		case "degraded":
			failed, err := m.Run(ctx, "systemctl", "--failed", "--no-legend", "--plain")
			return errors.Join(fmt.Errorf("systemd could not start: %s", failed), err)
		}
		select {
		case <-m.ended:
			return errors.New("process 1 has ended")
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(20 * time.Millisecond): // namespaces, then systemd, are still being set up
		}
	}
}

// Namespace is the path of its network namespace.
func (m *Machine) Namespace() string { return fmt.Sprintf("/proc/%d/ns/net", m.pid) }

// Path is the host's path of a file in the machine.
func (m *Machine) Path(file string) string {
	return filepath.Join("/proc", strconv.Itoa(m.pid), "root", file)
}

// Command prepares a command in the machine. It ends with ctx.
func (m *Machine) Command(ctx context.Context, argv ...string) (*exec.Cmd, error) {
	dir, err := m.group.exec()
	if err != nil {
		return nil, fmt.Errorf("run %s in the machine: %w", argv[0], err)
	}
	argv = append([]string{"-t", strconv.Itoa(m.pid), "-a", "--wd", "--"}, argv...)
	cmd := exec.CommandContext(ctx, "nsenter", argv...)
	cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(dir.Fd()), Setsid: true}
	cmd.WaitDelay = time.Second // its children may hold its pipes
	return cmd, nil
}

// Run runs a command in the machine and returns its output.
func (m *Machine) Run(ctx context.Context, argv ...string) (string, error) {
	cmd, err := m.Command(ctx, argv...)
	if err != nil {
		return "", err
	}
	out, err := cmd.CombinedOutput()
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return string(out), fmt.Errorf("run %v in the machine: %w: %s", argv, err, bytes.TrimSpace(out))
	}
	return string(out), nil
}

// Close kills all processes of the machine and frees its resources.
func (m *Machine) Close() error {
	err := m.group.remove()
	if m.pid != 0 {
		<-m.ended
	}
	return err
}

// Journal returns the last lines of the machine's journal.
func (m *Machine) Journal() string { return m.journal("100") }

// FullJournal returns all lines of the machine's journal.
func (m *Machine) FullJournal() string { return m.journal("all") }

func (m *Machine) journal(lines string) string {
	out, err := m.Run(context.Background(), "journalctl", "--no-pager", "-o", "short-monotonic", "--lines="+lines)
	if err != nil {
		return err.Error()
	}
	return out
}
