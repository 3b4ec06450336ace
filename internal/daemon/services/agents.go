package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"srr/internal/agent"
	"srr/internal/agent/kinds"
	"srr/internal/config"
	"srr/internal/node"
	"srr/internal/service"
)

// agentSet is the agents of one configuration. It is immutable once committed.
type agentSet struct {
	byName  map[string]agent.Agent
	called  map[string]agent.Agent // the same, as the runner calls them
	specs   map[string]string      // the definition of each agent
	records map[string]*dnsRecord  // of the services with dns-update
	sharing [][]string             // the sets of services that name the same systemd unit
}

// prepareAgents creates the agents of all services without committing them. An agent with an unchanged definition is
// reused, because it tracks the processes that it has started.
func (sv *Services) prepareAgents(services []config.Service) (agentSet, error) {
	next := agentSet{byName: map[string]agent.Agent{}, specs: map[string]string{}, sharing: sharingUnits(services)}
	current, c := sv.agents.Load(), sv.host.Config()
	var errs []error
	for i := range services {
		s := &services[i]
		spec := s.Agent.String() + "\x00" + s.Agent.Mirror.Device + "\x00" + s.ID + "\x00" + s.Agent.NodeText() // which String omits
		if old := current.byName[s.Name]; old != nil && current.specs[s.Name] == spec {
			next.byName[s.Name], next.specs[s.Name] = old, spec
			continue
		}
		made, err := sv.host.OpenAgent(&s.Agent, &kinds.Host{
			Processes: sv.opt.Processes, Systemd: sv.host.Systemd.Connect, RegisterMembers: sv.opt.Leases.EnforceMembers, Mirrors: sv.opt.Mirrors,
			Cluster: cluster{sv.host, cmp.Or(c.Name, c.RouterID.String())}, StateDir: c.Paths.State, ServiceID: s.ID,
			ConditionsLoaded: sv.conditions.loaded,
			Crashed:          func(text string) { sv.host.Send(node.Crashed{Service: s.Name, Text: text}) },
			JobChanged:       func(job service.Job) { sv.host.Send(node.JobChanged{Service: s.Name, Job: job}) },
			SparesJobs:       func() bool { return sv.needsNoLease(s.Name) },
			Restarting: func(start agent.Start) {
				sv.host.Send(node.Starting{
					Service: s.Name, Ago: start.Ago, IsUp: start.IsUp, IsStopping: start.IsStopping, Invocation: start.Invocation,
				})
			},
		})
		if err != nil {
			errs = append(errs, fmt.Errorf("create the agent of %s: %w", s.Name, err))
			continue
		}
		next.byName[s.Name], next.specs[s.Name] = made, spec
	}
	return next, errors.Join(errs...)
}

// Agent returns the agent of a configured service.
func (sv *Services) Agent(name string) agent.Agent { return sv.agents.Load().byName[name] }

// needsNoLease reads the configuration in force, since an agent outlasts a change of `exclusion`.
func (sv *Services) needsNoLease(name string) bool {
	s := sv.host.Config().Service(name)
	return s != nil && !s.Agent.Fenced
}

// withProcesses returns the services for which srrd runs programs itself.
func withProcesses(services []config.Service) (names []string) {
	for i := range services {
		s := &services[i]
		if s.Agent.Traits().Groups || s.Check.Kind == config.CheckCommand || len(s.Publish)+len(s.Hooks)+len(s.Weights) > 0 {
			names = append(names, s.Name)
		}
	}
	return names
}

// handleAgentEvent passes an event of the runner to the loop.
func (sv *Services) handleAgentEvent(e agent.Event) {
	if e.Done {
		sv.results.keep(e)
		e.Result.Delegated = e.Result.Verified && sv.outlivesLease(e.Service).What != ""
		sv.host.Send(node.Done{Service: e.Service, ID: e.ID, Result: e.Result})
	}
	if e.Died {
		sv.host.Send(node.Died{Service: e.Service, Text: e.Text, Expired: e.Expired, Requested: e.Requested})
	}
}

// Call sets the actions to run. A call that was already requested keeps its request.
func (sv *Services) Call(wanted map[string]node.Call) {
	calls := make(map[string]agent.Request, len(wanted))
	same := len(wanted) == len(sv.applied.calls)
	for name, c := range wanted {
		if old, ok := sv.applied.calls[name]; ok && old.ID == c.ID {
			calls[name] = old
			continue
		}
		calls[name], same = sv.request(c), false
		if c.Primitive == service.Stop || c.Kill {
			sv.order.release(name)
		}
	}
	if !same {
		sv.applied.calls = calls
		sv.runner.Set(calls)
	}
}

// request adds the environment to a call.
func (sv *Services) request(c node.Call) agent.Request {
	r := agent.Request{ID: c.ID, Service: c.Service, Primitive: c.Primitive, Timeout: c.Timeout, Kill: c.Kill}
	r.Env = agent.Env{
		Node: sv.host.Config().Name, RouterID: sv.host.Config().RouterID.String(), Reason: string(c.Reason), Peer: c.Peer,
		Peers: sv.host.Core().Partners(c.Service), Epoch: sv.host.Core().Epoch(c.Service),
	}
	r.StopTimeout = c.StopTimeout
	r.EndsFormer = c.EndsFormer
	r.JobTimeout = c.JobTimeout
	r.EndsJob = c.EndsJob
	r.Stopped = func() { sv.host.Send(node.Starting{Service: c.Service, Call: c.ID}) }
	r.StoppingTriggered = func() { sv.host.Send(node.StoppingTriggered{Service: c.Service, Call: c.ID}) }
	if s := sv.host.Config().Service(c.Service); s != nil {
		r.Env.Addresses, r.Env.Group = s.Addresses, s.Group
		r.OwnTimeout = s.OwnTimeout[c.Primitive]
		r.KillsTriggered = s.RestartKills
		r.ByAddress = s.Release == service.ReleaseAddress && r.Env.Epoch == 0
		if r.Env.Epoch != 0 && (c.Primitive == service.Start || c.Primitive == service.Restart) {
			r.Lease = func(ctx context.Context) error {
				if err := sv.conditions.lift(ctx, s.Name); err != nil {
					return err
				}
				return sv.opt.Leases.AwaitLease(ctx, s.Unit())
			}
		}
	}
	return r
}
