package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/kinds"
	"srr/internal/agent/process"
	"srr/internal/base/safepath"
	"srr/internal/config"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
	"srr/internal/node"
	"srr/internal/notify"
)

// agents are the agents of all services. Runner goroutines look them up while
// the loop may replace them.
type agents struct {
	host *process.Host
	log  *slog.Logger
	unit units
	// mirrors serves the disks that follow their services.
	mirrors  *server.Client
	cluster  cluster
	stateDir string

	mu sync.Mutex
	agentSet
}

// agentSet is the agents of one configuration.
type agentSet struct {
	byName map[string]agent.Agent
	called map[string]agent.Agent // the same, as the runner calls them
	specs  map[string]string      // what each was made from
	groups []string               // the services that need a control group
}

func newAgents(host *process.Host, log *slog.Logger) *agents {
	return &agents{host: host, log: log}
}

func (a *agents) of(name string) agent.Agent {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.byName[name]
}

// toCall is the agent of a service as the runner calls it.
func (a *agents) toCall(name string) agent.Agent {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.called[name]
}

// prepare makes the agents of all services, which changes nothing yet; one whose
// definition did not change is kept, because it knows the processes that it started.
func (a *agents) prepare(services []config.Service) (agentSet, error) {
	next := agentSet{byName: map[string]agent.Agent{}, specs: map[string]string{}, groups: withProcesses(services)}
	var errs []error
	for i := range services {
		s := &services[i]
		spec := s.Agent.String() + "\x00" + s.Agent.Mirror.Device // which is local, and not in String
		if old := a.of(s.Name); old != nil && a.specs[s.Name] == spec {
			next.byName[s.Name], next.specs[s.Name] = old, spec
			continue
		}
		made, err := s.Agent.Open(&kinds.Host{
			Processes: a.host, Systemd: a.unit.connect, Fence: a.cluster.d.fenceMembers, Mirrors: a.mirrors, Cluster: a.cluster, StateDir: a.stateDir,
		})
		if err != nil {
			errs = append(errs, fmt.Errorf("create the agent of %s: %w", s.Name, err))
			continue
		}
		next.byName[s.Name], next.specs[s.Name] = made, spec
	}
	return next, errors.Join(errs...)
}

// use takes over what was prepared.
func (a *agents) use(next agentSet) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.agentSet = next
	a.host.Groups.Keep(next.groups)
}

// withProcesses names the services for which srrd runs programs itself.
func withProcesses(services []config.Service) (names []string) {
	for i := range services {
		s := &services[i]
		if s.Agent.Traits().Groups || s.Check.Kind == config.CheckCommand || len(s.Publish)+len(s.Hooks)+len(s.Weights) > 0 {
			names = append(names, s.Name)
		}
	}
	return names
}

// Prober looks at agents for config.Load.
type Prober struct{}

// validateTimeout bounds the look at one agent.
const validateTimeout = 10 * time.Second

// CheckAgent reports what would keep an agent from working.
func (Prober) CheckAgent(ctx context.Context, s kinds.Spec) error {
	ctx, cancel := context.WithTimeout(ctx, validateTimeout)
	defer cancel()
	return s.Validate(ctx)
}

// OwnTimeouts asks the service.
func (Prober) OwnTimeouts(ctx context.Context, s kinds.Spec) (kinds.Timeouts, error) {
	return s.Traits().Timeouts(ctx, &s)
}

// CheckSecret reports what would keep a secret from being read.
func (Prober) CheckSecret(path string) error { return notify.CheckSecret(path) }

// CheckAuthority implements config.Prober.
func (Prober) CheckAuthority(path string) error { return safepath.File(path) }

// agentEvent hands what a runner reports to the loop.
func (d *Daemon) agentEvent(e agent.Event) {
	if e.Done {
		d.results.keep(e)
		d.send(node.Done{Service: e.Service, ID: e.ID, Result: e.Result})
	}
	if e.Died {
		d.send(node.Died{Service: e.Service, Text: e.Text, Expired: strings.Contains(e.Text, mirror.ErrLease.Error())})
	}
}
