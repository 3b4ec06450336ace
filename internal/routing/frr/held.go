package frr

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/frr/redistribution"
	"srr/internal/routing/subnet"
)

// RemoteState is what the other nodes do, as far as this one knows.
type RemoteState struct {
	Routes  map[netip.Addr][]HostRoute // see LSDB.HostRoutes
	Up      map[routerid.ID]bool       // the routers in Routes to which there is a way
	Serving []Serving
}

// Serving is an address of a service that runs on another node, which can be reached.
type Serving struct {
	Router    routerid.ID
	Node      string // its name
	Addr      netip.Addr
	Announced bool // the node says so
	HandsOver bool // it serves until another node has taken over
}

// SetRemote tells what the others do, once a second. Nobody changes o afterwards, so the same again is no news.
func (a *Announcer) SetRemote(o *RemoteState) {
	if a == nil {
		return
	}
	a.jobs.add(func() {
		a.adjustMetrics(o)
		a.compare(o)
	})
}

// routeAudit is whether routers have been told where our addresses are, and those of the
// other nodes. Between the kernel, which has an address, and the link-state database is zebra,
// which may hang or have died, and what keeps ospfd from redistributing although its route-map
// permits it: a distribute-list, an aggregate, an OSPF interface with a subnet that the address
// is in.
type routeAudit struct {
	busy       bool
	agreed     *RemoteState       // with which the last look found nothing to doubt; nil: there was a Set since
	mismatches map[hostRoute]bool // of the last look, where the database has something else: should it announce?
	seen       map[hostRoute]bool // what other nodes announced since they run a service
	anew       time.Duration      // when ospfd may be asked next to announce all of ours anew
	asked      bool               // it was, and that may not have helped
	missed     map[netip.Addr]int // in how many looks in a row zebra has disagreed with the kernel
	unrouted   map[routerid.ID]bool
}

// What ospfd holds back without a known reason it is asked to announce anew, every minute: from
// FRR 10.4 on it drops its announcements when an area is added, and forgets to make them again.
// Where that does not help it may not know the addresses, as now and then after a start at the
// same time as srrd: zebra tells them again when the redistribution is taken away and made anew.
const (
	remedyInterval = time.Minute
	remedyGrace    = 10 * time.Second
)

// remedy is what ospfd is asked for because of what it holds back.
type remedy uint8

const (
	noRemedy remedy = iota
	remedyTouch
	remedyRecreate
)

// chooseRemedy says what it is time for. Announced is how many addresses this node announces, as far
// as the kernel goes: what is announced to others, too, is not taken away.
func (h *routeAudit) chooseRemedy(self routerid.ID, wrong []wrongRoute, announced int, now time.Duration) remedy {
	mine := 0
	for _, w := range wrong {
		if w.router == self && w.should && w.why == "" {
			mine++
		}
	}
	switch {
	case mine == 0:
		h.asked = false
		return noRemedy
	case now < h.anew:
		return noRemedy
	case h.asked && mine == min(announced, maxQueries):
		h.anew, h.asked = now+remedyInterval, false
		return remedyRecreate
	}
	h.anew, h.asked = now+remedyGrace, true
	if mine < min(announced, maxQueries) {
		h.anew = now + remedyInterval
	}
	return remedyTouch
}

// hostRoute is an address that a router announces, or should.
type hostRoute struct {
	router routerid.ID
	addr   netip.Addr
}

func (h hostRoute) compare(o hostRoute) int {
	return cmp.Or(cmp.Compare(h.router, o.router), h.addr.Compare(o.addr))
}

func (h hostRoute) in(routes map[netip.Addr][]HostRoute) bool {
	return slices.ContainsFunc(routes[h.addr], func(r HostRoute) bool { return r.Router == h.router })
}

// maxQueries is for how many addresses of this node ospfd is asked in one look. The other
// nodes share as many again, and each has at least one.
const maxQueries = 16

// toQuery chooses them, sorted. A node with many dark addresses must not hide those of another.
func toQuery(self routerid.ID, doubts map[hostRoute]bool) (some []hostRoute) {
	of := map[routerid.ID][]hostRoute{}
	for _, h := range slices.SortedFunc(maps.Keys(doubts), hostRoute.compare) {
		of[h.router] = append(of[h.router], h)
	}
	for _, id := range slices.Sorted(maps.Keys(of)) {
		share := maxQueries
		if id != self {
			share = max(share/len(of), 1)
		}
		some = append(some, of[id][:min(len(of[id]), share)]...)
	}
	return some
}

// compare looks whether the database has what is announced, each second until it does. What differed in the look
// before, too, ospfd is asked for: the database may have gaps.
func (a *Announcer) compare(others *RemoteState) {
	h := &a.audit
	if h.busy || h.agreed == others && a.sync.done {
		return
	}
	before := h.mismatches
	h.mismatches, h.agreed = nil, nil
	if !a.sync.done {
		a.reportWrong(nil, others) // no medium, or not allowed to: those are other alarms
		return
	}
	if h.mismatches = a.disagreements(others); len(h.mismatches) == 0 {
		h.agreed = others
	}
	ask := maps.Clone(h.mismatches)
	maps.DeleteFunc(ask, func(r hostRoute, should bool) bool {
		was, doubted := before[r]
		return !doubted || was != should
	})
	if len(ask) == 0 {
		h.missed = nil
		a.reportWrong(nil, others)
		return
	}
	h.busy = true
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), checkInterval/2)
		defer cancel()
		wrong, err := a.confirm(ctx, ask)
		a.queryZebra(ctx, wrong)
		a.jobs.add(func() {
			h.busy = false
			if err == nil {
				a.confirmed(wrong, others)
			}
		})
	}()
}

// confirmed tells what is wrong, and has ospfd mend what it can.
func (a *Announcer) confirmed(wrong []wrongRoute, others *RemoteState) {
	wrong = slices.DeleteFunc(wrong, func(w wrongRoute) bool {
		return w.router == a.RouterID && a.states[w.addr].Announced != w.should
	})
	a.reportWrong(wrong, others)
	a.repeatMissed(wrong)
	a.giveUpHidden(wrong)
	announced := 0 // as far as the kernel goes
	for _, s := range a.states {
		if s.Announced {
			announced++
		}
	}
	switch a.audit.chooseRemedy(a.RouterID, wrong, announced, clock.SinceBoot()) {
	case remedyTouch:
		go a.touch()
	case remedyRecreate:
		go a.recreateRedistribution()
	}
}

func (a *Announcer) recreateRedistribution() {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	if err := a.redist.Recreate(ctx); err != nil && !errors.Is(err, redistribution.ErrForeign) {
		a.Log.Warn("ospfd announces none of the addresses, and the redistribution cannot be reapplied", "err", err)
		return
	}
	a.Log.Warn("ospfd announced none of the addresses; the redistribution was reapplied")
}

// disagreements are the addresses of which the database says something else than the kernel
// of this node, or than the records of the others, with what those say.
func (a *Announcer) disagreements(others *RemoteState) map[hostRoute]bool {
	out := map[hostRoute]bool{}
	for addr := range a.wants {
		h, announced := hostRoute{a.RouterID, addr}, a.states[addr].Announced
		if addr.Is4() && announced != h.in(others.Routes) {
			out[h] = announced
		}
	}
	leads := func(r HostRoute) bool { return r.Router == a.RouterID || others.Up[r.Router] }
	seen := map[hostRoute]bool{}
	for _, s := range others.Serving {
		// A node that knows that its address is dark does not say any more that it announces
		// it, and one that waits for its first check has not begun to.
		h := hostRoute{s.Router, s.Addr}
		if a.audit.seen[h] || h.in(others.Routes) {
			seen[h] = true
		}
		missing := !slices.ContainsFunc(others.Routes[s.Addr], leads) || a.succeeds(h) && !h.in(others.Routes)
		if s.Addr.Is4() && (seen[h] || s.Announced) && missing {
			out[h] = true
		}
	}
	a.audit.seen = seen
	return out
}

// succeeds reports whether a router is taking an address over from this node, whose own route hides that one is missing.
func (a *Announcer) succeeds(h hostRoute) bool { return a.wants[h.addr].Successor == h.router }

// wrongRoute is a host route that is missing, or there although it should not be.
type wrongRoute struct {
	hostRoute
	should bool
	why    string // if that is known
	missed bool   // zebra has it wrong, too
	hidden bool   // zebra has it, and will never tell ospfd
}

// confirm asks ospfd, and returns those of which it says the same, sorted.
func (a *Announcer) confirm(ctx context.Context, ask map[hostRoute]bool) (wrong []wrongRoute, err error) {
	var host []subnet.Connected
	for _, h := range toQuery(a.RouterID, ask) {
		by, err := a.redist.Announced(ctx, netip.PrefixFrom(h.addr, h.addr.BitLen()))
		if err != nil {
			return nil, err
		}
		if _, has := by[h.router]; has == ask[h] {
			continue
		}
		w := wrongRoute{hostRoute: h, should: ask[h]}
		if h.router == a.RouterID && w.should {
			if host == nil {
				host, _ = subnet.Read() // without it the reason is not named
			}
			if err := subnet.Check(h.addr, host); err != nil {
				w.why = err.Error()
			}
		}
		wrong = append(wrong, w)
	}
	return wrong, nil
}

// reportWrong tells of each node concerned.
func (a *Announcer) reportWrong(wrong []wrongRoute, others *RemoteState) {
	about := map[routerid.ID][]wrongRoute{}
	for _, w := range wrong {
		about[w.router] = append(about[w.router], w)
	}
	a.Operator.Alarm(alarm.Announcement, a.RouterID, ownText(about[a.RouterID]))
	delete(about, a.RouterID)
	for id := range a.audit.unrouted {
		if about[id] == nil {
			a.Operator.Alarm(alarm.Announcement, id, "")
		}
	}
	a.audit.unrouted = map[routerid.ID]bool{}
	for id, ws := range about {
		a.audit.unrouted[id] = true
		a.Operator.Alarm(alarm.Announcement, id, a.othersText(ws, others.nameOf(id)))
	}
}

func (a *Announcer) othersText(wrong []wrongRoute, node string) string {
	dark := slices.DeleteFunc(slices.Clone(wrong), func(w wrongRoute) bool { return a.succeeds(w.hostRoute) })
	if len(dark) > 0 {
		return fmt.Sprintf("no router has a route to %s, which %s runs", addresses(dark), node)
	}
	return fmt.Sprintf("the move of %s is delayed: no router has the route that %s announces, so this node keeps serving", addresses(wrong), node)
}

func (o *RemoteState) nameOf(id routerid.ID) string {
	i := slices.IndexFunc(o.Serving, func(s Serving) bool { return s.Router == id })
	if i < 0 {
		return id.String()
	}
	return o.Serving[i].Node
}

func ownText(wrong []wrongRoute) string {
	var missing, stale []wrongRoute
	var all []string
	for _, w := range wrong {
		if w.should {
			missing = append(missing, w)
		} else {
			stale = append(stale, w)
		}
	}
	if len(missing) > 0 {
		all = append(all, fmt.Sprintf("ospfd announces no host route for %s, which this node has announced: no router sends packets for it here", addresses(missing)))
	}
	if len(stale) > 0 {
		all = append(all, fmt.Sprintf("ospfd still announces %s, which this node has withdrawn: routers may send packets for it here", addresses(stale)))
	}
	for _, w := range missing {
		if w.why != "" {
			all = append(all, w.why)
		}
	}
	return strings.Join(all, "; ")
}

func addresses(ws []wrongRoute) string {
	var all []string
	for _, w := range ws {
		all = append(all, w.addr.String())
	}
	return strings.Join(all, ", ")
}
