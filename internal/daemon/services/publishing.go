package services

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/platform"
	"srr/internal/service"
)

// publishingAgent adds the publish action to an agent of any kind.
type publishingAgent struct {
	agent.Agent
	publisher platform.Command
}

// Call implements agent.Agent.
func (p *publishingAgent) Call(ctx context.Context, req agent.Request) service.Result {
	if req.Primitive == service.Publish {
		return p.publisher.Call(ctx, req)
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
	for _, o := range p.publisher.Outputs() {
		if of(o) {
			all = append(all, o)
		}
	}
	return all
}

// addPublish wraps the agents of the services that have a publish program.
func (sv *Services) addPublish(services []config.Service, called map[string]agent.Agent) error {
	for i := range services {
		s := &services[i]
		if len(s.Publish) == 0 {
			continue
		}
		program := process.Command{Argv: s.Publish, Dir: "/", Recall75: true, NoGrace: s.PublishEvery != 0}
		command, err := sv.host.OpenCommand(sv.opt.Processes, s.Name, program)
		if err != nil {
			return fmt.Errorf("prepare publish of %s: %w", s.Name, err)
		}
		called[s.Name] = &publishingAgent{Agent: called[s.Name], publisher: command}
	}
	return nil
}

// cancelReconciliation cancels the publish calls of reconciled services, so that a detaching srrd does not wait for
// them. The next srrd repeats them.
func (sv *Services) cancelReconciliation() {
	calls := maps.Clone(sv.applied.calls)
	maps.DeleteFunc(calls, func(name string, r agent.Request) bool {
		s := sv.host.Config().Service(name)
		return r.Primitive == service.Publish && s != nil && s.PublishEvery != 0
	})
	sv.runner.Set(calls)
}
