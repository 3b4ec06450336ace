package process

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// Query prepares a read-only command that is not a call of a service. It gets its own session, which is killed as a
// whole when ctx ends. Start it with cgroup.Start.
func Query(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second // its children may keep its output open
	return cmd
}

const nobody = 65534

// QueryAsNobody is Query as user nobody, for programs that check-config runs, which must be harmless.
func QueryAsNobody(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := Query(ctx, program, args...)
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return cmd
}
