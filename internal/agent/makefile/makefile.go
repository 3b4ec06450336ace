// Package makefile is the native agent: each primitive is a target of the same
// name in a Makefile. Values come in the environment,
// never on a command line.
package makefile

import (
	"context"
	"path/filepath"
	"regexp"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/safepath"
	"srr/internal/service"
)

const makeProgram = "/usr/bin/make"

// Agent implements agent.Agent.
type Agent struct {
	*process.Service
	path    string
	checker *safepath.Checker
}

// New returns the agent of a service. It does not access the Makefile (see Validate), so a hung disk blocks only calls.
// PidFile may be empty, see process.New.
func New(host *process.Host, name, path, pidFile string) (*Agent, error) {
	s, err := process.New(host, name, pidFile)
	if err != nil {
		return nil, err
	}
	return &Agent{Service: s, path: path, checker: safepath.NewChecker(safepath.File, path)}, nil
}

// Call runs the target. The Makefile's owner and mode are checked each time: they may have changed since the
// configuration was read.
func (a *Agent) Call(ctx context.Context, req agent.Request) service.Result {
	if err := a.checker.Check(ctx, req.Timeout); err != nil {
		return process.CannotRun(err)
	}
	return a.Service.Call(ctx, process.Command{
		Argv: argv(a.path, req.Primitive), Dir: "/", Noise: noise.MatchString,
	}, req)
}

// Needs implements agent.Preflighter.
func (a *Agent) Needs() []agent.Need {
	return []agent.Need{agent.NeedFile("Makefile", a.path, safepath.File), agent.NeedFile("program", makeProgram, safepath.Program)}
}

// argv returns the command line of make. Option -r drops the built-in rules: with them, an empty target `start` next to
// a file start.sh would make a copy of the file.
func argv(path string, p service.Primitive) []string {
	dir, file := filepath.Split(path)
	return []string{makeProgram, "-r", "-C", dir, "-f", file, "--no-print-directory", "--", p.String()}
}

// noise matches make's own messages about a failed recipe; the recipe's last line is the cause.
var noise = regexp.MustCompile(`^make(\[\d+\])?: (\*\*\*|Target .* not remade)`)
