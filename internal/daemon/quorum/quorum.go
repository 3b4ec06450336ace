// Package quorum is the subsystem of strict services. It runs this node's voter, acquires and renews the
// leases that the core wants, keeps the enforcer armed, and carries out the quorum commands.
package quorum

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"srr/internal/agent/systemd"
	"srr/internal/base/cgroup"
	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/enforcer"
	"srr/internal/identity"
	"srr/internal/journal"
	"srr/internal/lease"
	"srr/internal/lease/driver"
	"srr/internal/lease/votes"
	"srr/internal/lease/witness"
	"srr/internal/node"
	"srr/internal/service"
)

// Enforcer is the part of enforcer.Client that this package uses.
type Enforcer interface {
	Set(units []enforcer.Unit) <-chan error
	Renew(unit string, at lease.Deadlines)
	Deadlines(unit string) lease.Deadlines
	ExpectRestart()
	Close() error
}

// Options are the dependencies of a Quorum.
type Options struct {
	Identity *identity.Store
	Groups   *cgroup.Root          // of the services
	Bus      func() *systemd.Bus   // returns nil without systemd
	Disk     func() journal.Status // of paths.state
	Enforcer Enforcer              // nil: the enforcer process
}

// Quorum is the subsystem. Without quorum.voters in the configuration it is idle.
type Quorum struct {
	subsystem.Base
	host subsystem.Host
	opt  Options

	// These do not change after Start.
	leases   *leases        // nil: there are no voters
	voter    *witness.Voter // nil: this node does not vote
	abstains string         // why it does not, although it is a voter
	started  time.Duration

	// The loop owns these.
	fast     map[string]bool // units whose lease other nodes may overtake
	strict   []strictUnit    // of the latest snapshot
	alarms   subsystem.AlarmSet
	reported node.Voters // to the core
}

// New returns the subsystem. Open and Start follow.
func New(host subsystem.Host, opt Options) *Quorum { return &Quorum{host: host, opt: opt} }

// Open connects to the enforcer, or restarts it with its stored list. It precedes the probes of the
// services, which can take longer than a lease has left.
func (q *Quorum) Open() error {
	c := q.host.Config()
	if len(c.Quorum.Voters) == 0 {
		enforcer.Dismiss(c.Paths.Run, q.host.Log)
		return nil
	}
	l := newLeases(q.host, c.Quorum, q.opt.Disk)
	if l.enforcer = q.opt.Enforcer; l.enforcer == nil {
		e, left, err := enforcer.Open(enforcer.Options{
			Dir: c.Paths.Run, Boot: q.host.Boot, Group: c.Paths.Cgroup, Bus: q.opt.Bus(), Software: q.host.Software, Flags: q.host.HelperFlags,
			Log: q.host.Log, Acted: q.enforcerActed, Trouble: l.enforcerDown.Store,
		})
		if err != nil {
			return err
		}
		e.Revive()
		l.enforcer, l.inherited = e, left
	}
	q.leases = l
	return nil
}

// enforcerActed only logs: the agents report the end of the processes to the core.
func (q *Quorum) enforcerActed(unit string, done enforcer.Step) {
	q.host.Log.Warn("a lease was not renewed in time", "service", unit, "ended", done >= enforcer.Killed)
}

// Start opens the voter and adopts the leases of the previous srrd. The participant may be nil.
func (q *Quorum) Start(p Participant) error {
	l, c := q.leases, q.host.Config()
	if l == nil {
		return nil
	}
	if err := q.openVoter(c.Config); err != nil {
		return err
	}
	set := lease.Set{Members: l.configured}
	var local votes.Voter
	if q.voter != nil {
		local = q.voter
		if stored := q.voter.Set(); stored.Version > 0 {
			set = stored
		}
	}
	l.voter, l.participant = q.voter, p
	l.client = votes.NewClient(c.Name, local, q.opt.Identity, l.handleResponses, q.host.Log)
	q.started = clock.SinceBoot()
	// Request numbers of two incarnations of srrd must not be close to each other.
	l.manager = lease.NewManager(q.started, lease.NewProposer(c.Name, rand.Uint64()>>1, set), l.configured, l.length)
	l.start(q.started, newKillList(c.Services, q.opt.Groups))
	return nil
}

// openVoter opens the voter of this node, if it is one. With votes of a later format the node runs without it.
func (q *Quorum) openVoter(c *config.Config) (err error) {
	if _, isVoter := c.Quorum.Voter(c.Name); !isVoter {
		return nil
	}
	q.voter, err = witness.OpenVoter(c, q.opt.Identity, q.host.Log)
	if errors.Is(err, votes.ErrLaterFormat) {
		q.host.Log.Error("this node does not vote", "err", err)
		q.abstains, err = err.Error(), nil
	}
	return err
}

// RunLeases votes and renews leases until ctx ends. It is not Run, because leases outlive the other subsystems.
func (q *Quorum) RunLeases(ctx context.Context) {
	if q.voter != nil {
		go q.voter.Run(ctx)
	}
	if q.leases != nil {
		q.leases.run(ctx)
	}
}

// Reconfigured implements subsystem.Subsystem. Running services keep their leases.
func (q *Quorum) Reconfigured() {
	if q.leases != nil {
		c := q.host.Config()
		q.fast = fastUnits(c.Services)
		sendLatest(q.leases.configs, configuration{c.Config, newKillList(c.Services, q.opt.Groups)})
	}
}

// fastUnits are those with a mirrored disk whose takeover does not wait for the lease to expire.
func fastUnits(services []config.Service) map[string]bool {
	fast := map[string]bool{}
	for i := range services {
		if s := &services[i]; s.Agent.Mirror.Takeover == "fast" {
			fast[s.Unit().String()] = true
		}
	}
	return fast
}

// Want sets the leases that the core wants. It is called in the loop, and does not block.
func (q *Quorum) Want(wanted map[service.Unit]node.WantLease) {
	if q.leases != nil {
		sendLatest(q.leases.wants, driver.Wants(wanted, q.fast))
	}
}

// sendLatest replaces the content of a channel of capacity 1, which must have no other sender.
func sendLatest[T any](c chan T, v T) {
	select {
	case <-c:
	default:
	}
	c <- v
}

// Enabled reports whether the configuration names voters.
func (q *Quorum) Enabled() bool { return q.leases != nil }

// Voters returns the current voters, as far as this node knows them.
func (q *Quorum) Voters() []lease.Member {
	if q.leases == nil {
		return nil
	}
	return q.leases.status.Load().set.Members
}

// ExpectRestart gives the next srrd as much of each lease as is safe to take over.
func (q *Quorum) ExpectRestart() {
	if q.leases != nil {
		q.leases.enforcer.ExpectRestart()
	}
}

// AwaitLease returns when the unit may be started, or when ctx ends. An agent calls it at the last moment,
// because srrd may have been paused since the core decided on the start.
func (q *Quorum) AwaitLease(ctx context.Context, unit service.Unit) error {
	return awaitLease(ctx, func() lease.Deadlines { return q.leases.enforcer.Deadlines(unit.String()) })
}

func awaitLease(ctx context.Context, deadlines func() lease.Deadlines) error {
	for clock.SinceBoot() >= deadlines().Stop {
		select {
		case <-ctx.Done():
			return errors.New("its lease has ended")
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

// EnforceMembers returns when the enforcer knows the systemd units that hold the processes of a unit. The
// enforcer finds their control groups by name, because systemd may hang.
func (q *Quorum) EnforceMembers(ctx context.Context, unit string, members []string) error {
	if q.leases == nil || slices.Equal(members, []string{unit}) {
		return nil
	}
	return q.leases.enforceMembers(ctx, unit, members)
}

// Close leaves the enforcer running: it waits for the next srrd while it has leases.
func (q *Quorum) Close(ctx context.Context) (err error) {
	l := q.leases
	if l == nil {
		return nil
	}
	if l.client != nil {
		l.client.Close()
	}
	if q.voter != nil {
		err = q.voter.Close(ctx)
	}
	return errors.Join(err, l.enforcer.Close())
}
