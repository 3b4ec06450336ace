// Package executable is the agent that calls one program with the primitive's
// name as its argument. Exit status 75 means: call again in a second.
package executable

import (
	"context"
	"slices"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/safepath"
	"srr/internal/service"
)

// Agent implements agent.Agent.
type Agent struct {
	*process.Service
	path        string
	checker     *safepath.Checker
	implemented []service.Primitive
}

// Options of New.
type Options struct {
	Path        string              // of the program, absolute
	PidFile     string              // may be empty, see process.New
	Implemented []service.Primitive // the primitives that the program implements; empty: all
}

// New returns the agent of a service. It does not access the program (see Validate), so a hung disk blocks only calls.
func New(host *process.Host, name string, o Options) (*Agent, error) {
	s, err := process.New(host, name, o.PidFile)
	if err != nil {
		return nil, err
	}
	return &Agent{Service: s, path: o.Path, checker: safepath.NewChecker(safepath.Program, o.Path), implemented: o.Implemented}, nil
}

// Call runs the program, provided that only root can change it. An unimplemented primitive succeeds without running it;
// a stop still ends the processes.
func (a *Agent) Call(ctx context.Context, req agent.Request) service.Result {
	if len(a.implemented) > 0 && !slices.Contains(a.implemented, req.Primitive) {
		return a.NoOp(ctx, req)
	}
	if err := a.checker.Check(ctx, req.Timeout); err != nil {
		return process.CannotRun(err)
	}
	return a.Service.Call(ctx, process.Command{
		Argv: []string{a.path, req.Primitive.String()}, Dir: "/", Recall75: true,
	}, req)
}

// Needs implements agent.Preflighter.
func (a *Agent) Needs() []agent.Need {
	return []agent.Need{agent.NeedFile("program", a.path, safepath.Program)}
}
