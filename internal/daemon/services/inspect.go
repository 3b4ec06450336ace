package services

import (
	"context"
	"fmt"
	"slices"
	"time"

	"srr/internal/agent"
	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor"
	"srr/internal/health"
	"srr/internal/service"
	"srr/sim/whatif"
)

// Outputs returns the output of a service's actions.
func (sv *Services) Outputs(ctx context.Context, name, primitive string) ([]api.Output, error) {
	if err := sv.configured(name); err != nil {
		return nil, err
	}
	all, err := sv.withCheckOutput(ctx, name, sv.runner.Outputs(name))
	if err != nil {
		return nil, err
	}
	var out []api.Output
	for _, o := range all {
		if primitive != "" && o.Primitive.String() != primitive {
			continue
		}
		v := api.Output{Service: name, Primitive: o.Primitive.String(), At: o.At, Output: string(o.Stdout) + string(o.Stderr)}
		sv.results.complete(&v)
		out = append(out, v)
	}
	return out, nil
}

// withCheckOutput adds what a check's own command has printed, unless the agent has reported it.
func (sv *Services) withCheckOutput(ctx context.Context, name string, all []agent.Output) ([]agent.Output, error) {
	ofCheck := func(o agent.Output) bool { return o.Primitive == service.Check }
	var check health.Check
	if err := sv.host.InLoop(ctx, func() { check = sv.checkers.byName[name] }); err != nil {
		return nil, err
	}
	command, isCommand := check.(*health.Primitive)
	if !isCommand || slices.ContainsFunc(all, ofCheck) {
		return all, nil
	}
	if printer, prints := command.Caller.(agent.Printer); prints {
		all = append(all, slices.DeleteFunc(printer.Outputs(), func(o agent.Output) bool { return !ofCheck(o) })...)
	}
	return all, nil
}

// CheckRuns returns the recent results of a service's health check.
func (sv *Services) CheckRuns(_ context.Context, name string) ([]api.CheckRun, error) {
	if err := sv.configured(name); err != nil {
		return nil, err
	}
	return sv.history.list(name), nil
}

func (sv *Services) configured(name string) error {
	if sv.host.Config().Service(name) == nil {
		return fmt.Errorf("service %q is not configured on this node: %w", name, api.ErrNotFound)
	}
	return nil
}

// Status runs the status action of a service now, concurrently with any other.
func (sv *Services) Status(ctx context.Context, name string) (api.Output, error) {
	var req agent.Request
	var own agent.Agent
	if err := sv.host.InLoop(ctx, func() {
		c := sv.host.Config()
		if s := c.Service(name); s != nil && s.Primitives[service.Status] {
			own, req = sv.agents.Load().byName[name], agent.Request{
				Service: name, Primitive: service.Status, Timeout: max(s.Timeout[service.Status], 10*time.Second) + sv.tolerance,
				Env: agent.Env{Addresses: s.Addresses, Node: c.Name, RouterID: c.RouterID.String(), Group: s.Group, Reason: "operator", Peers: sv.host.Core().Partners(name)},
			}
		}
	}); err != nil {
		return api.Output{}, err
	}
	if own == nil {
		return api.Output{}, fmt.Errorf("service %q has no status action on this node: %w", name, api.ErrNotFound)
	}
	start := time.Now()
	r := own.Call(ctx, req)
	v := api.Output{Service: name, Primitive: "status", At: time.Now(), TookSeconds: time.Since(start).Seconds(), Outcome: r.Outcome.String(), Code: r.Code, Text: r.Text}
	for _, o := range sv.runner.Outputs(name) {
		if o.Primitive == service.Status {
			v.Output = string(o.Stdout) + string(o.Stderr)
		}
	}
	return v, nil
}

// Durations returns how long the last successful call of each action took, for a what-if simulation.
func (sv *Services) Durations() map[whatif.Call]time.Duration { return sv.results.took() }

// Diagnose implements subsystem.Subsystem. It finds units that are started at boot, or get less time than they declare
// to need.
func (sv *Services) Diagnose(ctx context.Context, r *subsystem.Report) error {
	r.Add(sv.bootFindings()...)
	services := sv.host.Config().Services
	for i := range services {
		for _, short := range services[i].ShortTimeouts(ctx, Prober{Host: sv.host.Platform}) {
			r.Add(doctor.Finding{
				Name: "unit-timeout", On: services[i].Name, Level: doctor.Warn, Is: short.Error(), Want: short.Hint(),
				Gain: "the service is not killed before it has shut down, so no crash recovery is needed",
			})
		}
	}
	return nil
}
