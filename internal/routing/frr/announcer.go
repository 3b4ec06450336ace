// Package frr announces service addresses through FRR's ospfd: the kernel gets them on lo, and ospfd, which
// redistributes them, is kept configured to advertise them to all routers (docs/internals/decisions/ospf.md).
//
// The path from the kernel to the routers can fail silently, so the state of ospfd and zebra is audited within a second
// of each change.
package frr

import (
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"sync"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/frr/redistribution"
	"srr/internal/frr/vty"
	"srr/internal/routing"
	"srr/internal/routing/address"
)

// Options of an Announcer.
type Options struct {
	RouterID  routerid.ID
	VTY       *vty.Client
	Addresses *address.Driver // belongs to the Announcer from now on
	LSDB      *LSDB
	Log       *slog.Logger
	Operator  Operator
}

// Operator receives fault reports, from the goroutine of Run.
type Operator interface {
	// Alarm concerns this router, or another whose addresses are unreachable. An empty text clears it. It is
	// idempotent.
	Alarm(code alarm.Code, about routerid.ID, text string)
	// ConfigRestored reports that this many of our configuration lines had been removed from ospfd, and were restored.
	ConfigRestored(lines int)
}

// Announcer implements routing.Announcer. Set, Renew and Close change the kernel, in the goroutine of the caller;
// everything else is done by that of Run. It is nil if OSPF is not used; the methods that pass it state or query it
// accept a nil receiver.
type Announcer struct {
	Options
	redist    *redistribution.Redistributor
	jobs      *jobs
	announced map[netip.Addr]bool // as of the last Set, which owns it

	mu      sync.Mutex // guards the fields that Set and Run share
	result  syncResult
	hold    time.Duration                // after a withdrawal
	undone  map[netip.Addr]time.Duration // addresses that ospfd has withdrawn, and when
	repeat  []netip.Addr                 // addresses whose last change zebra has missed
	hidden  map[netip.Addr]error         // addresses that zebra hides until it is restarted
	noZebra bool                         // no address gets from the kernel to ospfd
	recent  map[netip.Addr]bool          // announced since zebra was last seen to work

	// The goroutine of Run owns the remaining fields.
	changed   func()
	config    Config
	wants     map[netip.Addr]routing.Want
	states    map[netip.Addr]routing.State
	ospfd     ospfd
	disproved bool // this router's MinLSArrival exceeds the configured one
	sync      syncState
	metrics   metrics
	audit     routeAudit
	retention retention
	zebra     zebraState

	rerouted, reroutedEarly rerouteLimiter
}

var _ routing.Announcer = (*Announcer)(nil)

// New returns an announcer, which changes nothing yet.
func New(o Options, c Config) *Announcer {
	a := &Announcer{
		Options: o, redist: redistribution.New(o.VTY), jobs: newJobs(), undone: map[netip.Addr]time.Duration{},
		hidden: map[netip.Addr]error{}, recent: map[netip.Addr]bool{},
		changed: func() {}, config: c, metrics: metrics{byAddr: map[netip.Addr]*announcement{}},
	}
	a.applyHold()
	return a
}

// Run implements routing.Announcer.
func (a *Announcer) Run(ctx context.Context, changed func()) {
	a.changed = changed
	go a.Addresses.Run(ctx, changed)
	go a.watchZebra(ctx)
	go a.watchWithdrawals(ctx)
	go a.watchTopology(ctx)
	look := time.NewTicker(checkInterval)
	defer look.Stop()
	for {
		select {
		case <-a.jobs.some:
			a.jobs.do()
		case <-a.LSDB.successors.changed:
			changed()
		case <-look.C:
			a.recheck()
		case <-ctx.Done():
			return
		}
	}
}

// Set implements routing.Announcer.
func (a *Announcer) Set(want []routing.Want) map[netip.Addr]routing.State {
	a.mu.Lock()
	hold, undone, repeat, noZebra := a.hold, a.undone, a.repeat, a.noZebra
	a.undone, a.repeat = map[netip.Addr]time.Duration{}, nil
	a.mu.Unlock()
	a.Addresses.SetHold(hold)
	for addr, at := range undone {
		a.Addresses.Reannounce(addr, at)
	}
	for _, addr := range repeat {
		a.Addresses.Repeat(addr)
	}
	states := a.Addresses.Set(want)
	added := a.note(states)
	awaited, unrouted := a.LSDB.await(want, noZebra), a.unrouted(added)

	wants, had := make(map[netip.Addr]routing.Want, len(want)), maps.Clone(states)
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range want {
		if w.By() != routing.OSPF {
			delete(had, w.Addr)
			continue
		}
		wants[w.Addr] = w
		s := states[w.Addr]
		s.Pending, s.Unable = a.result.about(w.Addr)
		s.Awaited, s.Unrouted = awaited[w.Addr], unrouted[w.Addr]
		if s.Unable == nil && a.noZebra {
			s.Unable = errNoZebra
		}
		if err := a.hidden[w.Addr]; err != nil {
			s.Unable, s.Lost = err, true
		}
		states[w.Addr] = s
	}
	a.jobs.add(func() { a.wanted(wants, had) })
	return states
}

// note records this node's own withdrawals in the LSDB, and returns the newly announced addresses.
func (a *Announcer) note(states map[netip.Addr]routing.State) (added []netip.Addr) {
	for addr := range a.announced {
		if !states[addr].Announced {
			a.LSDB.withdrew(addr)
		}
	}
	before := a.announced
	a.announced = make(map[netip.Addr]bool, len(states))
	for addr, s := range states {
		if !s.Announced {
			continue
		}
		a.announced[addr] = true
		if !before[addr] {
			added = append(added, addr)
		}
	}
	return added
}

// wanted stores the input and result of the last Set.
func (a *Announcer) wanted(wants map[netip.Addr]routing.Want, states map[netip.Addr]routing.State) {
	same := a.wants != nil && len(wants) == len(a.wants)
	for addr := range wants {
		_, known := a.wants[addr]
		same = same && known
	}
	a.wants, a.states = wants, states
	a.audit.agreed, a.metrics.seen = nil, nil
	if !same {
		a.sync.had = false // the lines of a new address are not removed lines
		if a.sync.up {
			a.ensure()
		}
	}
}

// Renew implements routing.Announcer.
func (a *Announcer) Renew() (news bool, err error) { return a.Addresses.Renew() }

// commandTimeout bounds one non-urgent configuration change in ospfd.
const commandTimeout = 3 * time.Second

// Close implements routing.Announcer. Without a successor it takes our lines out of ospfd, if they are
// still ours.
func (a *Announcer) Close(leave time.Duration) error {
	err := a.Addresses.Close(leave)
	if leave == 0 {
		ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
		defer cancel()
		if err := a.redist.Undo(ctx); err != nil {
			a.Log.Warn("srrd's redistribution could not be removed from ospfd", "err", err)
		}
	}
	return err
}
