package services

import (
	"context"
	"fmt"
	"slices"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/base/safepath"
	"srr/internal/config"
	"srr/internal/service"
)

// publishingAgent adds the program of the publish action to an agent of any kind.
type publishingAgent struct {
	agent.Agent
	program command
}

// Call implements agent.Agent.
func (p *publishingAgent) Call(ctx context.Context, req agent.Request) service.Result {
	if req.Primitive == service.Publish {
		return p.program.Call(ctx, req)
	}
	return p.Agent.Call(ctx, req)
}

// Outputs implements agent.Printer. It drops the publish outputs of the wrapped agent, which would be duplicates.
func (p *publishingAgent) Outputs() []agent.Output {
	of := func(o agent.Output) bool { return o.Primitive == service.Publish }
	var all []agent.Output
	if own, ok := p.Agent.(agent.Printer); ok {
		all = slices.DeleteFunc(own.Outputs(), of)
	}
	for _, o := range p.program.bound.Outputs() {
		if of(o) {
			all = append(all, o)
		}
	}
	return all
}

// addPublish wraps the agents of the services that have a publish program.
func addPublish(processes *process.Host, services []config.Service, called map[string]agent.Agent) error {
	for i := range services {
		s := &services[i]
		if len(s.Publish) == 0 {
			continue
		}
		host, err := process.New(processes, s.Name, "")
		if err != nil {
			return fmt.Errorf("prepare publish of %s: %w", s.Name, err)
		}
		bound := process.Bound{Service: host, Command: process.Command{Argv: s.Publish, Dir: "/", Recall75: true}}
		called[s.Name] = &publishingAgent{called[s.Name], command{bound, safepath.NewChecker(safepath.Program, s.Publish[0])}}
	}
	return nil
}
