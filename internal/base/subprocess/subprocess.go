// Package subprocess runs parts of srrd as separate helper processes. Confined helpers are not root, have no
// capabilities, and run at low priority. A bug or a memory leak in one ends that helper, but neither srrd nor a
// service.
package subprocess

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/cgroup"
)

// nobody owns no file and runs no service that matters (LSB, user "nobody").
const nobody = 65534

// Command returns a command that re-executes this program with other arguments, even if its file was replaced. It is
// killed when ctx ends or this process exits. Run starts it.
func Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := withCleanEnv(exec.CommandContext(ctx, program, args...))
	cmd.WaitDelay = time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return cmd
}

// program is this executable, even if its file was replaced or removed.
const program = "/proc/self/exe"

// path is where a helper finds programs of the host, such as mount.
const path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

func withCleanEnv(cmd *exec.Cmd) *exec.Cmd {
	cmd.Dir, cmd.Env = "/", []string{"LANG=C.UTF-8", "PATH=" + path}
	return cmd
}

// maxStderr is how many bytes of a helper's standard error are kept.
const maxStderr = 4 << 10

// Run starts a command and waits for it to exit; use communicates with it meanwhile. The error is that of use, or says
// how the command ended, with the first line of its standard error unless cmd.Stderr is set.
func Run(cmd *exec.Cmd, use func() error) error {
	complaint := &head{}
	if cmd.Stderr == nil {
		cmd.Stderr = complaint
	}
	started, ended := make(chan error), make(chan struct{})
	defer close(ended)
	go func() {
		// The thread is never unlocked: a service that it forked later could not call su.
		runtime.LockOSThread()
		started <- startWithoutPrivileges(cmd)
		<-ended // Pdeathsig fires when the forking thread exits
	}()
	if err := <-started; err != nil {
		return fmt.Errorf("start %s: %w", strings.Join(cmd.Args[1:], " "), err)
	}
	used := use()
	err := cmd.Wait()
	if err == nil {
		return used
	}
	first, _, _ := strings.Cut(strings.TrimSpace(complaint.String()), "\n")
	if first != "" {
		err = fmt.Errorf("%w: %s", err, first)
	}
	return errors.Join(fmt.Errorf("%s ended: %w", strings.Join(cmd.Args[1:], " "), err), used)
}

// startWithoutPrivileges sets no_new_privs on the calling thread, permanently, and starts a command that inherits it.
// The helper cannot do that itself: the flag belongs to a thread (prctl(2)), and a Go program has several before main
// begins.
func startWithoutPrivileges(cmd *exec.Cmd) error {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("renounce new privileges: %w", err)
	}
	// Drop capabilities up to the last that the kernel knows. A non-root process may not, and has none.
	for capability := uintptr(0); unix.Prctl(unix.PR_CAPBSET_DROP, capability, 0, 0, 0) == nil; {
		capability++
	}
	return cgroup.Start(cmd)
}

// head keeps the first bytes written to it. It does not embed bytes.Buffer, whose ReadFrom would let io.Copy bypass
// Write.
type head struct{ strings.Builder }

func (h *head) Write(b []byte) (int, error) {
	h.Builder.Write(b[:min(len(b), maxStderr-h.Len())])
	return len(b), nil
}

// niceness is added to the nice value of helpers, so that cluster decisions come first even on a host with one CPU.
const niceness = 10

// Confine lowers a helper's priority, limits its memory to the given number of bytes, and blocks the system calls that
// it does not need. A helper calls it before it reads any input.
func Confine(memory uint64) error {
	// Services may run as nobody, too. They must not read its memory, or take its connection to
	// srrd (ptrace(2), "Ptrace access mode checking").
	if err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0); err != nil {
		return fmt.Errorf("forbid tracing: %w", err)
	}
	// The whole process group, since a priority applies to one thread. The system call returns 20 minus the nice value
	// (getpriority(2)).
	own, err := unix.Getpriority(unix.PRIO_PGRP, 0)
	if err == nil {
		err = unix.Setpriority(unix.PRIO_PGRP, 0, min(20-own+niceness, 19))
	}
	if err != nil {
		return fmt.Errorf("lower the priority: %w", err)
	}
	for what, limit := range map[int]uint64{unix.RLIMIT_DATA: mapped() + memory, unix.RLIMIT_CORE: 0} {
		if err := unix.Setrlimit(what, &unix.Rlimit{Cur: limit, Max: limit}); err != nil {
			return fmt.Errorf("limit a resource: %w", err)
		}
	}
	debug.SetMemoryLimit(int64(memory - memory/4)) // the collector works harder before the kernel refuses
	return filterSystemCalls()
}

// mapped returns the memory that already counts against RLIMIT_DATA, though little of it is ever used: 70 MiB, and 400
// with the race detector. It is the sixth field of proc_pid_statm(5); 0 if that cannot be read.
func mapped() uint64 {
	text, _ := os.ReadFile("/proc/self/statm")
	var other, pages uint64
	_, _ = fmt.Sscan(string(text), &other, &other, &other, &other, &other, &pages)
	return pages * uint64(os.Getpagesize())
}
