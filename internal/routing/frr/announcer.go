// Package frr announces service addresses through FRR's ospfd: the kernel gets them on lo, and ospfd,
// which redistributes them, is kept able and willing to tell all routers (docs/decisions/ospf.md).
//
// What is between the kernel and the routers may fail without a word. So what ospfd and zebra have is
// compared with what they should have, within a second of each change.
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

// Operator hears what is wrong, from the goroutine of Run.
type Operator interface {
	// Alarm is about this router, or about another one whose addresses nobody reaches. Without a
	// text it is over. The same again is no news.
	Alarm(code alarm.Code, about routerid.ID, text string)
	// TakenAway: somebody had removed so many lines of ours from ospfd, which are there again.
	TakenAway(lines int)
}

// Announcer implements routing.Announcer. Set, Renew and Close change the kernel, in the goroutine of
// the caller; everything else is done by that of Run. Where nothing is announced by OSPF it is nil:
// who tells it of the network, or asks, need not know.
type Announcer struct {
	Options
	redist    *redistribution.Redistributor
	jobs      *jobs
	announced map[netip.Addr]bool // as of the last Set, which owns it

	mu      sync.Mutex // of what Set and Run share
	result  syncResult
	hold    time.Duration                // after a withdrawal
	undone  map[netip.Addr]time.Duration // addresses that ospfd has withdrawn, and when
	repeat  []netip.Addr                 // of which zebra has missed the last change
	hidden  map[netip.Addr]error         // which zebra hides until it is started anew
	noZebra bool                         // no address gets from the kernel to ospfd
	recent  map[netip.Addr]bool          // announced since zebra was last seen to work

	// All below is the goroutine's.
	changed   func()
	config    Config
	wants     map[netip.Addr]routing.Want
	states    map[netip.Addr]routing.State
	ospfd     ospfd
	disproved bool // what the operator says of all routers is not true of this one
	sync      syncState
	metrics   metrics
	audit     routeAudit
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
		s.Asking, s.Unable = a.result.about(w.Addr)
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

// note tells the database what this node has withdrawn itself, and returns what it has begun to announce.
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

// wanted takes over what was wanted and came of it.
func (a *Announcer) wanted(wants map[netip.Addr]routing.Want, states map[netip.Addr]routing.State) {
	same := a.wants != nil && len(wants) == len(a.wants)
	for addr := range wants {
		_, known := a.wants[addr]
		same = same && known
	}
	a.wants, a.states = wants, states
	a.audit.agreed, a.metrics.seen = nil, nil
	if !same {
		a.sync.had = false // what is new is no loss
		if a.sync.up {
			a.ensure()
		}
	}
}

// Renew implements routing.Announcer.
func (a *Announcer) Renew() (news bool, err error) { return a.Addresses.Renew() }

// commandTimeout is how long ospfd may take for one change that nobody waits for.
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
