package switchover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"srr/internal/agent/process"
	"srr/internal/base/safepath"
	"srr/internal/config"
)

// unusable names the programs that would silently leave the cluster without failover until the next failure. keepalived
// ignores a track_script that it cannot find, and runs scripts that srrd does not trust.
func unusable(ctx context.Context, c *config.Config) (risks []string) {
	for i := range c.Services {
		s := &c.Services[i]
		env := append(process.BaseEnv(""), "SRR_NODE="+c.Name, "SRR_SERVICE="+s.Name, "SRR_ADDRESSES="+strings.Trim(fmt.Sprint(s.Addresses), "[]"))
		if s.Required && s.Check.Kind == config.CheckCommand {
			if err := try(ctx, s.Check.Command, env, s.Check.Timeout); err != nil {
				risks = append(risks, fmt.Sprintf("the check of %s fails here, so this node would not take over: %v", s.Name, err))
			}
		}
		for _, w := range s.Weights {
			if len(w.Command) == 0 {
				continue
			}
			if err := try(ctx, w.Command, env, w.Timeout); cannotRun(err) {
				risks = append(risks, fmt.Sprintf("a weight of %s cannot run, so it would always count as failed: %v", s.Name, err))
			}
		}
		for _, h := range s.Hooks {
			// keepalived has not run a missing one either.
			if err := safepath.Program(h.Command[0]); err != nil && !errors.Is(err, fs.ErrNotExist) {
				risks = append(risks, fmt.Sprintf("a hook of %s would not run: %v", s.Name, err))
			}
		}
	}
	return risks
}

// try runs a command once, in the environment of a check.
func try(ctx context.Context, argv, env []string, timeout time.Duration) error {
	if err := safepath.Program(argv[0]); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var complaint strings.Builder
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Env, cmd.Stderr, cmd.SysProcAttr = "/", env, &complaint, &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 100 * time.Millisecond // a daemon that it has started may hold the pipe
	err := cmd.Run()
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	text := process.OneLine(complaint.String())
	if ctx.Err() != nil {
		text = fmt.Sprintf("no result within %s", timeout)
	}
	if text != "" {
		err = fmt.Errorf("%w: %s", err, text)
	}
	return fmt.Errorf("%s: %w", strings.Join(argv, " "), err)
}

// cannotRun distinguishes a command that was not executed from one that has failed. env, chroot and shells exit with
// 125 to 127 for a program or user that does not exist.
func cannotRun(err error) bool {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode() >= 125 && exit.ExitCode() <= 127
	}
	return err != nil
}
