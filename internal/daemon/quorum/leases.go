package quorum

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/fencing/enforcer"
	"srr/internal/fencing/watchdog"
	"srr/internal/journal"
	"srr/internal/lease"
	"srr/internal/lease/driver"
	"srr/internal/lease/votes"
	"srr/internal/node"
	"srr/internal/platform"
	"srr/internal/service"
	"srr/internal/witness"
)

// leases runs the lease driver in a goroutine of its own, so that a thousand leases cost the loop nothing.
type leases struct {
	// These are safe in any goroutine.
	host         subsystem.Host
	timing       lease.Timing
	started      time.Duration
	disk         func() journal.Status
	movable      atomic.Pointer[map[string]bool] // the units with a successor; nil: there is no snapshot yet
	occupied     sync.Map                        // has the units that must not start, because an orphan with the ID of a member may run
	client       *votes.Client
	enforcer     platform.Enforcer
	enforcerDown atomic.Bool  // it has not been running for a while
	fitness      atomic.Value // lease.Fitness; see Quorum.ReportFitness
	fenced       atomic.Value // []*config.Service; see fencedServices
	stopped      atomic.Value // map[string]bool; see Quorum.reportStops
	mailbox

	// The lease goroutine owns these.
	configured   []lease.Member                  // quorum.voters
	candidates   []lease.Member                  // the nodes that a command may name without an address
	voter        *witness.Voter                  // nil: this node runs none
	wanted       map[service.Unit]node.WantLease // nil: the core has not said yet
	fast         map[string]bool                 // units whose lease other nodes may overtake
	manager      *lease.Manager
	driver       *driver.Driver
	participant  Participant
	killList     *killList
	inherited    []enforcer.Unit // from the previous srrd, until start
	arming       <-chan error    // the enforcer's acknowledgement; nil: it has the latest list
	armFault     string          // why it has refused that list
	acknowledged bool            // it has the latest list, and the core has not been told yet
	watchdog     watchdog.Settings
	storage      storageAccess
	pendingOps   []Poll
	statusAt     time.Duration // when status was stored; 0: it is outdated
}

func newLeases(host subsystem.Host, c *config.Config, disk func() journal.Status) *leases {
	l := &leases{host: host, configured: c.Quorum.Members(), disk: disk}
	l.timing = lease.Timing{Length: c.Quorum.Lease, StopTime: c.Quorum.StopTime, Tolerance: c.Tolerance}
	l.fitness.Store(lease.Fitness{})
	l.stopped.Store(map[string]bool{})
	l.wants, l.configs = make(chan map[service.Unit]node.WantLease, 1), make(chan configuration, 1)
	l.requests, l.wake = make(chan func(time.Duration)), make(chan struct{}, 1)
	return l
}

// start adopts the leases of the previous srrd.
func (l *leases) start(now time.Duration, k *killList) {
	l.killList = k
	l.driver = driver.New(l.manager, l, func(in node.Input) {
		l.statusAt = 0 // so that a snapshot shows the lease together with its effect on the core
		if leased, is := in.(node.Leased); is {
			leased.Lease.Epochs = l.killList.epochsByName(leased.Lease.Epochs)
			in = leased
		}
		l.host.Send(in)
	})
	k.adoptIDs(l.inherited)
	for _, u := range k.regrouped(l.inherited) {
		k.left[u.Name] = u
		l.driver.Adopt(now, u.Name, driver.Left{
			Enforced: driver.Enforced{Epochs: decodeEpochs(u.Text), At: u.At}, Stopped: u.Done != enforcer.Nothing, Killed: u.Done >= enforcer.Killed,
		})
	}
	l.inherited = nil
	l.driver.Configure(k.strict)
	l.storeStatus(now)
}

func (l *leases) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case l.wanted = <-l.wants:
			select {
			case c := <-l.configs: // It was sent first, and has the IDs of the wanted services.
				l.configure(c)
			default:
				l.applyWants()
			}
		case c := <-l.configs:
			l.configure(c)
		case err := <-l.arming:
			l.armed(err)
		case request := <-l.requests:
			request(l.host.SinceBoot())
		case <-l.wake:
		case <-timer.C:
		}
		now := l.host.SinceBoot()
		if l.wanted == nil && now > l.started+l.timing.Length { // A srrd that hangs in its startup must not prevent a failover.
			continue
		}
		l.manager.Yield(l.unitsToYield())
		l.manager.SetFitness(l.fitness.Load().(lease.Fitness))
		l.manager.SetStopped(l.stopped.Load().(map[string]bool))
		l.renew(now)
		l.prepareRace(now)
		l.accessStorage(ctx)
		l.driver.Report(now)
		l.releaseToCore()
		l.storeStatus(now)
		timer.Reset(max(l.manager.Deadline()-l.host.SinceBoot(), 0))
	}
}

// renew sends the requests that are due.
func (l *leases) renew(now time.Duration) {
	l.driver.Tick(now)
	if l.voter != nil {
		l.voter.ObserveSet(l.manager.Voters())
	}
	if l.participant != nil {
		l.participant.Step(now, l.manager, len(l.pendingOps) > 0)
	}
	l.pendingOps = slices.DeleteFunc(l.pendingOps, func(poll Poll) bool { return poll(now) })
	l.client.Send(l.manager.Envelopes())
}

// applyWants acquires the leases that the core wants, and releases all others.
func (l *leases) applyWants() {
	if l.wanted == nil {
		return
	}
	wants, occupied := l.killList.wantsByID(l.wanted, l.fast)
	for unit := range occupied {
		l.occupied.Store(unit, true)
	}
	l.occupied.Range(func(unit, _ any) bool {
		if !occupied[unit.(string)] {
			l.occupied.Delete(unit)
		}
		return true
	})
	l.driver.SetWants(l.host.SinceBoot(), wants)
	maps.DeleteFunc(l.killList.left, func(unit string, _ enforcer.Unit) bool { return !l.manager.Wants(unit) })
}

// useVoter connects the voter of this node, which does not serve its port yet.
func (l *leases) useVoter(v *witness.Voter) {
	l.voter = v
	v.SetConfigured(l.configured)
	v.ObserveSet(l.manager.Voters())
	l.client.SetOwn(v)
}

func (l *leases) close() error {
	if l.client != nil {
		l.client.Close()
	}
	return l.enforcer.Close()
}

func (l *leases) configure(c configuration) {
	l.configured, l.candidates, l.fast = c.Quorum.Members(), candidates(c.Config), fastUnits(c.Services)
	l.manager.SetConfigured(l.host.SinceBoot(), l.configured)
	l.requireFencing(c.Config)
	l.storage.cluster = StorageCluster(c.Config)
	if l.voter != nil {
		l.voter.SetConfigured(l.configured)
	}
	if dissolved(c.Config) {
		l.dissolve()
	}
	if l.participant != nil {
		l.participant.Configure(l.host.SinceBoot(), l.manager, c.Config)
	}
	c.killList.inherit(l.killList, l.driver.Enforced())
	l.killList = c.killList
	l.setWatchdog(c.Config)
	l.driver.Configure(l.killList.strict)
	l.applyWants()
}

// dissolve forgets the voters, so that a later quorum forms like the first.
func (l *leases) dissolve() {
	l.manager.Dissolve(l.host.SinceBoot())
	if l.voter != nil {
		l.voter.Dissolve()
	}
}

// handleResponses is the votes.ResponseHandler. A batch costs one iteration and one reading of the clock.
func (l *leases) handleResponses(ctx context.Context, from string, responses []lease.Response) {
	_ = l.do(ctx, func(now time.Duration) { // It fails only when srrd exits.
		for i := range responses {
			l.manager.HandleResponse(now, from, &responses[i])
		}
	})
}

// Arm implements driver.Enforcer.
func (l *leases) Arm(units map[string]driver.Enforced) {
	all := make([]enforcer.Unit, 0, len(units))
	for name, e := range units {
		all = append(all, l.killList.unit(name, e))
	}
	l.arming, l.acknowledged = l.enforcer.Set(all), false
}

// Renew implements driver.Enforcer.
func (l *leases) Renew(unit string, at lease.Deadlines) { l.enforcer.Renew(unit, at) }

// HasOrphans implements driver.Enforcer.
func (l *leases) HasOrphans(unit string) bool {
	o := l.killList.orphans(unit)
	return len(o.Addresses)+len(o.Systemd)+len(o.Groups) > 0
}

// armed handles the enforcer's response to the latest list.
func (l *leases) armed(err error) {
	l.arming, l.armFault = nil, ""
	if err == nil {
		l.acknowledged = true
		l.releaseToCore()
		return
	}
	l.armFault = err.Error()
	if !errors.Is(err, enforcer.ErrClosed) {
		l.host.Log.Error("strict services are not started: without the enforcer, nothing would stop them if srrd failed", "err", err)
	}
}

func (l *leases) enforceMembers(ctx context.Context, unit string, members []string) error {
	for {
		armed := false
		err := l.do(ctx, func(time.Duration) {
			if !slices.Equal(l.killList.members[unit], members) {
				l.killList.members[unit] = members
				l.driver.Rearm()
			}
			armed = !l.killList.covers(unit) || l.arming == nil && l.armFault == ""
		})
		if err == nil && armed {
			return nil
		}
		if !clock.Pause(ctx, 10*time.Millisecond) {
			return fmt.Errorf("the enforcer has not confirmed the members of unit %s: see the log of srrd", unit)
		}
	}
}
