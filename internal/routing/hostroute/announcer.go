// Package hostroute has FRR's bgpd or ospf6d announce the addresses that another announcer puts on lo.
// Those of ospfd, which is the medium too, are package frr's.
//
// There is no notification when a daemon loses its neighbors or our lines, or restarts. So its running configuration is
// reconciled every second, and the result is queried.
package hostroute

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/doctor"
	"srr/internal/routing"
)

// Announcer implements routing.Announcer in front of another one, which it closes.
type Announcer struct {
	routing.Announcer // puts addresses on lo

	log     *slog.Logger
	speaker *speaker
	wake    chan struct{} // routes have changed
	left    chan struct{} // the drain time of a leaving address is over

	want    []routing.Want       // of the last Set
	leaving map[netip.Addr]leave // owned by the goroutine of Set

	mu       sync.Mutex // guards the fields that Set and Run share
	routes   map[netip.Addr]route
	statuses map[netip.Addr]addrStatus
}

// route is the desired state of an address in the daemon.
type route struct {
	announced bool // it is on lo; otherwise it may be at any time
	leaving   bool // with announced: routers are to prefer any other path
	claim     uint64
}

// leave is an address that stays for a moment after another node has taken it over.
type leave struct {
	want  routing.Want
	until time.Time
}

const (
	// pollInterval is how often the daemon is polled.
	pollInterval = time.Second
	// leaveFor is how long routers have to learn the new path to an address before they lose the old one.
	leaveFor = time.Second
	// roundTimeout is how long a daemon may take for one round.
	roundTimeout = 5 * time.Second
)

// New returns an announcer by bgpd, or else by ospf6d. It does not contact the daemon before one of its addresses is
// wanted.
func New(next routing.Announcer, v VTY, bgp bool, log *slog.Logger) *Announcer {
	s := newSpeaker(v, routing.OSPF6, ospf6d{})
	if bgp {
		s = newSpeaker(v, routing.BGP, bgpd{})
		s.used = true // a predecessor may have left a route for a service that is gone
	}
	return &Announcer{
		Announcer: next, log: log, speaker: s, wake: make(chan struct{}, 1), left: make(chan struct{}, 1), leaving: map[netip.Addr]leave{},
	}
}

// Tolerate makes a fault of the daemon or its sessions cause a failover only after that much more time. It must be
// called before Run.
func (a *Announcer) Tolerate(stall time.Duration) { a.speaker.tolerance = stall }

// Run implements routing.Announcer.
func (a *Announcer) Run(ctx context.Context, changed func()) {
	var next sync.WaitGroup
	defer next.Wait()
	next.Go(func() { a.Announcer.Run(ctx, changed) })
	look := clock.Next(pollInterval)
	for {
		select {
		case <-a.wake:
		case <-look:
			look = clock.Next(pollInterval)
		case <-a.left:
			changed()
		case <-ctx.Done():
			return
		}
		if a.round(ctx) {
			changed()
		}
	}
}

// round reconciles the daemon once, and reports whether the result of Set has changed.
func (a *Announcer) round(ctx context.Context) (news bool) {
	a.mu.Lock()
	routes, before := a.routes, a.statuses
	a.mu.Unlock()
	if routes == nil {
		return false // an empty set would withdraw the previous srrd's routes; wait for the first Set
	}
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	verdicts := a.speaker.round(ctx, routes, time.Now())
	a.mu.Lock()
	a.statuses = verdicts
	a.mu.Unlock()
	return !maps.Equal(before, verdicts)
}

// Set implements routing.Announcer.
func (a *Announcer) Set(want []routing.Want) map[netip.Addr]routing.State {
	a.noteLeaving(want, time.Now())
	a.want = want
	passed := want
	if len(a.leaving) > 0 {
		passed = slices.DeleteFunc(slices.Clone(want), func(w routing.Want) bool { return a.leaves(w.Addr) })
		for _, l := range a.leaving {
			passed = append(passed, l.want)
		}
	}
	states := a.Announcer.Set(passed)
	routes := map[netip.Addr]route{}
	for _, w := range passed {
		if w.By() == a.speaker.protocol {
			routes[w.Addr] = route{announced: states[w.Addr].Announced, leaving: a.leaves(w.Addr), claim: w.Claim}
		}
	}
	verdicts := a.publish(routes)
	for addr := range a.leaving {
		delete(states, addr) // the service has released it, and the next holder need not wait
	}
	for _, w := range want {
		if _, ours := routes[w.Addr]; !ours {
			continue
		}
		s := states[w.Addr]
		v, known := verdicts[w.Addr]
		s.Owned = s.Owned || a.leaves(w.Addr) && !w.Prepare
		s.Pending, s.Lost = !known, v.lost
		s.Carried = known && !v.lost
		if v.unable != "" {
			s.Unable = errors.New(v.unable)
		}
		states[w.Addr] = s
	}
	return states
}

// Renew implements routing.Announcer. Leaving addresses are removed on time, even while Run waits for the daemon.
func (a *Announcer) Renew() (news bool, err error) {
	news, err = a.Announcer.Renew()
	return news || len(a.leaving) > 0, err
}

func (a *Announcer) leaves(addr netip.Addr) bool {
	_, so := a.leaving[addr]
	return so
}

// noteLeaving briefly keeps the addresses that another node takes over by BGP (RFC 8326). A withdrawal that overtakes
// the new route would leave routers without any.
func (a *Announcer) noteLeaving(want []routing.Want, now time.Time) {
	maps.DeleteFunc(a.leaving, func(_ netip.Addr, l leave) bool { return !now.Before(l.until) })
	a.mu.Lock()
	defer a.mu.Unlock()
	begun := false
	for _, w := range want {
		switch was := a.routes[w.Addr]; {
		case w.Announce:
			delete(a.leaving, w.Addr)
		case w.Succeeded && was.announced && !was.leaving && a.statuses[w.Addr].graceful:
			w.Announce, w.Claim = true, was.claim
			a.leaving[w.Addr], begun = leave{w, now.Add(leaveFor)}, true
		}
	}
	if begun {
		time.AfterFunc(leaveFor, func() { signal(a.left) })
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// publish hands routes to Run, and returns its latest results.
func (a *Announcer) publish(routes map[netip.Addr]route) map[netip.Addr]addrStatus {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.routes == nil || !maps.Equal(routes, a.routes) {
		a.routes = routes
		signal(a.wake)
	}
	return a.statuses
}

// Findings returns the problems of the daemon's configuration for the addresses of the last Set. Safe for concurrent
// use.
func (a *Announcer) Findings(ctx context.Context) []doctor.Finding {
	a.mu.Lock()
	routes := a.routes
	a.mu.Unlock()
	return a.speaker.findings(ctx, routes)
}

// Close implements routing.Announcer. Without a successor it takes our lines out of the daemon.
func (a *Announcer) Close(leave time.Duration) error {
	if len(a.leaving) > 0 {
		for _, l := range a.leaving {
			time.Sleep(time.Until(l.until))
		}
		a.Set(a.want) // or they would stay for the successor
	}
	err := a.Announcer.Close(leave)
	if leave == 0 {
		ctx, cancel := context.WithTimeout(context.Background(), roundTimeout)
		defer cancel()
		if err := a.speaker.undo(ctx); err != nil {
			a.log.Warn("srrd's lines could not be removed from the routing daemon", "err", err)
		}
	}
	return err
}
