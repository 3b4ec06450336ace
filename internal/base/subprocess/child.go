package subprocess

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"syscall"
)

// Child runs this program with other arguments and the caller's privileges. It is for system calls
// that can block uninterruptibly: the caller remains killable. The child is killed when ctx ends or the
// caller exits, and Child returns when it has exited. The error is the child's output, if there is any.
func Child(ctx context.Context, args ...string) error {
	runtime.LockOSThread() // Pdeathsig is bound to the thread that forks
	defer runtime.UnlockOSThread()
	cmd := withCleanEnv(exec.CommandContext(ctx, program, args...))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	out = bytes.TrimSpace(out)
	if len(out) > 0 {
		return errors.New(string(bytes.TrimPrefix(out, []byte("srrd: "))))
	}
	return fmt.Errorf("run %s: %w", args[0], err)
}
