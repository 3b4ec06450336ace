package process

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// Query prepares a program that is only asked something, and is no call of a service. It gets a session
// of its own, which is killed as a whole when ctx ends. Start it with cgroup.Start.
func Query(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second // what it leaves behind may have its output open
	return cmd
}

const nobody = 65534

// QueryAsNobody is the same without the rights of root, for what check-config runs: that must be harmless.
func QueryAsNobody(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := Query(ctx, program, args...)
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return cmd
}
