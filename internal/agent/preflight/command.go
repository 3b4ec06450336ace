package preflight

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/cgroup"
	"srr/internal/base/safepath"
)

// Command is the program of the key preflight, which tests the application's own configuration.
type Command struct {
	Service string
	Argv    []string
	Env     []string
	// Standby reports whether the command may run now: next to the running service, it could disturb it.
	Standby func(context.Context) (bool, error)
}

// Need returns the need that the command succeeds. It is met if the command names a path on the group's storage, which
// a standby lacks.
func (c *Command) Need() agent.Need {
	except := func(mounts agent.Mounts) func(context.Context, []string) []error {
		return func(ctx context.Context, _ []string) []error {
			if mounts.NamedIn(c.Argv) != "" {
				return []error{nil}
			}
			return []error{c.run(ctx)}
		}
	}
	return agent.Need{Source: "preflight command of " + c.Service, Validate: except(nil), Except: except}
}

func (c *Command) run(ctx context.Context) error {
	if standby, err := c.Standby(ctx); err != nil {
		return &agent.Unvalidated{Why: err.Error()}
	} else if !standby {
		return nil
	}
	return Run(ctx, c.Argv, c.Env)
}

// Run runs an operator's test program outside any service. The error is the last line of its output.
func Run(ctx context.Context, argv, env []string) error {
	if err := safepath.Program(argv[0]); err != nil {
		return err
	}
	var out tail
	cmd := process.Query(ctx, argv[0], argv[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, &out, &out
	if err := cgroup.Start(cmd); err != nil {
		return fmt.Errorf("run %s: %w", argv[0], err)
	}
	err := cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // its leftover processes
	switch line := out.lastLine(); {
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		return nil
	case line != "":
		return errors.New(line)
	}
	return fmt.Errorf("%s: %w", argv[0], err)
}

// tail keeps the end of an output.
type tail []byte

const tailSize = 4096

func (t *tail) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	*t = (*t)[max(len(*t)-tailSize, 0):]
	return len(p), nil
}

func (t tail) lastLine() string {
	text := strings.TrimSpace(string(t))
	return process.OneLine(text[strings.LastIndexByte(text, '\n')+1:])
}
