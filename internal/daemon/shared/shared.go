// Package shared is the subsystem of a cluster with shared configuration. It converges this node on the replicated
// history, and carries out the config, node and cluster commands. It is idle unless the node has shared: true.
package shared

import (
	"context"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/identity"
	"srr/internal/node"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/authority"
	"srr/internal/sharedconfig/history"
	"srr/internal/transport/members"
)

// Daemon is how the subsystem changes the node.
type Daemon interface {
	// Reconfigure calls edit with the configuration that was read last, and applies the result unless that is nil. No
	// other reload runs meanwhile. Plan tells which changes could be applied now.
	Reconfigure(ctx context.Context, edit func(current *config.Config) (*config.Config, error)) error
	Plan(ctx context.Context, next *config.Config) (config.Plan, error)
	// CheckSupport refuses a configuration that needs a later version on another member.
	CheckSupport(ctx context.Context, next *config.Config) error
	// Do carries out an operator's command.
	Do(ctx context.Context, c api.Command) (api.Reply, error)
	// AwaitedChanged makes the core read Awaited and Changes again. It is called in the loop.
	AwaitedChanged()
}

// Options are the dependencies of a Shared.
type Options struct {
	Daemon   Daemon
	Admin    Admin
	Identity *identity.Store
	Prober   config.Prober
}

// Shared is the subsystem.
type Shared struct {
	subsystem.Base
	host    subsystem.Host
	opt     Options
	replica *sharedconfig.Replica
	ca      *authority.Replicator
	wake    chan struct{} // of the converger

	progress    atomic.Pointer[progress]
	revocations revocations
	rollout     rollout
	removal     ownRemoval
	// exchanging is set while a quorum command on this server needs its stepVoters.
	exchanging atomic.Bool
	// The loop owns these.
	awaited    map[string]bool
	changes    map[string]node.Change
	catchingUp bool               // services are awaited because a later revision may exist
	alarms     subsystem.AlarmSet // raised by other goroutines
}

// progress is how far the converger is. It is immutable.
type progress struct {
	applied, seen history.ID        // as in sharedconfig.State
	outdated      []string          // services
	failed        map[string]string // why a document cannot be applied, by its name
	fault         string            // why nothing can
	detail        string            // what it waits for
}

// New reads the history.
func New(host subsystem.Host, opt Options) *Shared {
	s := &Shared{host: host, opt: opt, wake: make(chan struct{}, 1)}
	s.progress.Store(&progress{})
	c := host.Config()
	s.awaited = sharedServices(c.Config) // until the node has caught up
	s.ca = authority.New(authority.Options{
		Network: host.Sockets, Dir: c.Paths.PKI, Name: c.Name, Identity: opt.Identity, CAs: s.cas, Servers: s.servers, Address: s.renumberedAddress, Log: host.Log,
		Alarm: func(text string) {
			host.Raise(&s.alarms, string(alarm.Renewal)+" ca", api.NewAlarm(alarm.Renewal, api.Alarm{Text: text}))
		},
	})
	s.replica = sharedconfig.Open(sharedconfig.Options{
		Network: host.Sockets, SinceBoot: host.SinceBoot,
		PKI: c.Paths.PKI, Name: c.Name, Identity: opt.Identity, Seeds: s.seeds, State: s.state, HasCA: s.ca.HasKey, Validate: s.validate,
		Local: func() (map[string]string, error) { return host.Config().LocalDocuments() }, Log: host.Log,
		Changed: s.wakeConverger, Reserved: s.beginRollout,
	})
	s.ExpectDrained()
	return s
}

// Register adds the routes of the peer port.
func (s *Shared) Register(mux *http.ServeMux) {
	mux.Handle(sharedconfig.PathPrefix, s.replica.Handler())
	s.ca.Register(mux)
}

// Run implements subsystem.Subsystem.
func (s *Shared) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { s.replica.Run(ctx) })
	running.Go(func() { s.ca.Run(ctx) })
	running.Go(func() { s.runSteps(ctx) })
	newConverger(s).run(ctx)
	running.Wait()
}

// Reconfigured implements subsystem.Subsystem. A reload may have opted in, or removed a local definition.
func (s *Shared) Reconfigured() {
	s.wakeConverger()
	s.replica.Wake()
}

func (s *Shared) wakeConverger() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Awaited returns the services that must not be activated, because their definition may be outdated. It is called in
// the loop, and the map is immutable.
func (s *Shared) Awaited() map[string]bool { return s.awaited }

// Changes returns those of Awaited that must be inactive for their new definition, in the same way.
func (s *Shared) Changes() map[string]node.Change { return s.changes }

func sharedServices(c *config.Config) map[string]bool {
	names := map[string]bool{}
	for i := range c.Services {
		if c.Services[i].Document != "" {
			names[c.Services[i].Name] = true
		}
	}
	return names
}

// view returns the shared state; nil if the node has none, or has opted out.
func (s *Shared) view() *sharedconfig.View {
	if v := s.replica.View(); v.Trust != nil && s.host.Config().OptedIn {
		return v
	}
	return nil
}

func (s *Shared) seeds() (seeds []history.Member) {
	for _, p := range s.host.Config().Peers {
		seeds = append(seeds, history.Member{Name: p.Name, RouterID: p.RouterID(), Peer: p.Address})
	}
	return seeds
}

// state lacks HasCA, which is read from the disk, so the loop may call it.
func (s *Shared) state() sharedconfig.State {
	c, p := s.host.Config(), s.progress.Load()
	return sharedconfig.State{
		OptedIn: c.OptedIn, Applied: p.applied, Seen: p.seen, Outdated: p.outdated, Fault: p.firstFault(),
		Local: slices.Sorted(maps.Keys(c.Shadowed)), Editable: c.Console.Edit, Relays: true,
		Strict: slices.ContainsFunc(c.Services, func(s config.Service) bool { return s.Strict }),
	}
}

func (p *progress) firstFault() string {
	if p.fault != "" || len(p.failed) == 0 {
		return p.fault
	}
	name := slices.Min(slices.Collect(maps.Keys(p.failed)))
	return p.failed[name]
}

func (s *Shared) cas() (authority.CAs, bool) {
	if v := s.view(); v != nil && !v.Removed {
		return sharedconfig.CAs(v.Trust), true
	}
	return authority.CAs{}, false
}

func (s *Shared) renumberedAddress() netip.Addr {
	c := s.host.Config()
	if at, renumbered := c.Renumbered(c.Name); renumbered {
		return at.Addr()
	}
	return netip.Addr{}
}

func (s *Shared) servers() members.Directory {
	if v := s.view(); v != nil {
		return members.OfServers(v.Trust)
	}
	return nil
}

// configOf returns what package config needs of the shared state.
func configOf(revision string, t *history.Trust, docs map[string]string) *config.Shared {
	c := &config.Shared{Revision: revision, Documents: docs, Voters: configuredVoters(t), Storage: config.StorageWitness(t.Storage), Dissolved: t.Dissolved}
	for i := range t.Members {
		m := &t.Members[i]
		member := config.Member{Name: m.Name, Witness: m.Witness(), Peer: m.Peer, Vote: m.Vote, Links: m.Links}
		if m.Renumbered {
			member.Renumbered, member.RouterID = true, m.RouterID
		}
		c.Members = append(c.Members, member)
	}
	return c
}

// configuredVoters returns the hosts for quorum.voters. A server that is about to take a vote beside a storage witness is
// listed already, because it must test the storage first.
func configuredVoters(t *history.Trust) []string {
	if !t.HasStorage() || len(t.Steps) == 0 || t.Steps[0].Kind != stepVote {
		return t.Voters
	}
	return votersAfter(t, t.Steps[0])
}
