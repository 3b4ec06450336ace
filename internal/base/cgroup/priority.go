package cgroup

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// autogroupFile holds the nice value of this process's session (sched(7), "The autogroup feature").
const autogroupFile = "/proc/self/autogroup"

// PrioritizeSession gives a negative nice value of this process to the session that it leads. A kernel with autogroup
// scheduling divides the CPU among sessions, and the value of a process counts only within its own.
func PrioritizeSession() error {
	attr, err := unix.SchedGetAttr(0, 0)
	if session, _ := unix.Getsid(0); err != nil || attr.Nice >= 0 || session != os.Getpid() {
		return err
	}
	if _, err := os.Stat(autogroupFile); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return os.WriteFile(autogroupFile, []byte(strconv.Itoa(int(attr.Nice))), 0)
}

// startUnprioritized starts a command that inherits no negative nice value, neither of this process nor of its session.
func startUnprioritized(cmd *exec.Cmd) error {
	runtime.LockOSThread() // Scheduling attributes belong to a thread.
	defer runtime.UnlockOSThread()
	own, err := unix.SchedGetAttr(0, 0)
	if err != nil || own.Nice >= 0 {
		return cmd.Start()
	}
	reset := *own
	reset.Flags |= unix.SCHED_FLAG_RESET_ON_FORK
	if unix.SchedSetAttr(0, &reset, 0) == nil {
		defer unix.SchedSetAttr(0, own, 0) // Otherwise new threads would lose the priority, too.
	}
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setsid, cmd.SysProcAttr.Setpgid = true, false // A new session is a new process group as well.
	return cmd.Start()
}
