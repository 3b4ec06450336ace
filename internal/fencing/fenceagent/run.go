package fenceagent

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"syscall"

	"srr/internal/agent/process"
	"srr/internal/base/cgroup"
)

// Power is the state that a device reports.
type Power string

// The states.
const (
	On  Power = "on"
	Off Power = "off"
)

// exitOff is the exit code of the action status for a node without power.
const exitOff = 2

// reportsOff is required besides exitOff, because shells and Python also exit with 2 if they cannot run a script.
var reportsOff = regexp.MustCompile(`(?im)^status: *off\s*$`)

// Switch runs the action on or off. Success is no proof of the new state: only Status gives one.
func (a *Agent) Switch(ctx context.Context, to Power) error {
	code, output, err := a.run(ctx, string(to))
	if err == nil && code != 0 {
		err = a.failure(string(to), fmt.Sprintf("exit code %d", code), output)
	}
	return err
}

// Status asks the device for the state of the node.
func (a *Agent) Status(ctx context.Context) (Power, error) {
	code, output, err := a.run(ctx, "status")
	switch {
	case err != nil:
		return "", err
	case code == 0:
		return On, nil
	case code == exitOff && reportsOff.MatchString(output):
		return Off, nil
	case code == exitOff:
		return "", a.failure("status", `exit code 2 without the line "Status: OFF"`, output)
	}
	return "", a.failure("status", fmt.Sprintf("exit code %d", code), output)
}

// run runs one action.
func (a *Agent) run(ctx context.Context, action string) (code int, output string, err error) {
	// Most agents are Python programs, whose deprecation warnings would crowd the cause out of an error message.
	options, env := a.options, append(process.BaseEnv(""), "PYTHONWARNINGS=ignore")
	if usesIPMITool(a.program) {
		options, env = hidePassword(options, env)
	}
	var input strings.Builder
	for _, o := range options {
		input.WriteString(o.name + "=" + o.value + "\n")
	}
	input.WriteString("action=" + action + "\n")
	code, output, err = a.runner(ctx, a.program, env, input.String())
	if err != nil {
		return 0, "", a.failure(action, err.Error(), output)
	}
	return code, output, nil
}

// Runner runs an agent with this standard input. An error means that it has no exit code.
type Runner func(ctx context.Context, program string, env []string, input string) (code int, output string, err error)

// Run is the Runner of this host. No process of the agent's process group survives it, or the end of ctx.
func Run(ctx context.Context, program string, env []string, input string) (code int, output string, err error) {
	var out boundedOutput
	cmd := process.Query(ctx, program)
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = env, strings.NewReader(input), &out, &out
	// An agent that outlived srrd could power a node off long after its lockout. The signal is tied to the thread.
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := cgroup.Start(cmd); err != nil {
		return 0, "", err
	}
	err = cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // usually the group is empty
	switch {
	case ctx.Err() != nil:
		return 0, out.String(), errors.New("no result in time, so it was killed")
	case cmd.ProcessState == nil || !cmd.ProcessState.Exited():
		return 0, out.String(), err
	}
	return cmd.ProcessState.ExitCode(), out.String(), nil
}

func (a *Agent) failure(action, what, output string) error {
	output = a.excerpt(output)
	if output != "" {
		what += ": " + output
	}
	return fmt.Errorf("%s %s: %s", a.name(), action, what)
}
