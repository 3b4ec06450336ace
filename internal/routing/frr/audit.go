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
	"srr/internal/base/subnet"
	"srr/internal/frr/redistribution"
	"srr/internal/medium"
)

// RemoteState is this node's view of the other nodes' routes and services.
type RemoteState struct {
	Routes  map[netip.Addr][]HostRoute // see LSDB.HostRoutes
	Up      map[routerid.ID]bool       // the reachable routers in Routes
	Silent  map[routerid.ID]bool       // the members that do not reply to a roll call, and whose routes still count
	Serving []Serving
	Side    medium.Side // of a partition, beyond which members may announce the addresses, too
	// HasRollCalls: a member may fall silent before the routers lose it.
	HasRollCalls bool
	// LackHeartbeats are the reachable members whose peer link is down.
	LackHeartbeats map[routerid.ID]bool
	// WithoutOSPF are the members that have lost ospfd, and cannot withdraw their routes.
	WithoutOSPF map[routerid.ID]bool
}

// Serving is an address of a service that runs on another node, which can be reached.
type Serving struct {
	Router    routerid.ID
	Node      string // its name
	Addr      netip.Addr
	Announced bool // according to the node's record
	HandsOver bool // it serves until another node has taken over
}

// SetRemote is called once a second. o must not be modified afterwards: the same pointer means no change.
func (a *Announcer) SetRemote(o *RemoteState) {
	if a == nil {
		return
	}
	a.jobs.add(func() {
		a.adjustMetrics(o)
		a.compare(o)
		a.keepSequenceNumbers(o)
	})
}

// routeAudit checks that the LSDB has host routes for our addresses and those of the other nodes. Between the kernel
// and the LSDB are zebra, which may hang or have died, and settings that block redistribution although our route-map
// permits it: a distribute-list, an aggregate, or an OSPF interface whose subnet contains the address.
type routeAudit struct {
	busy       bool
	agreed     *RemoteState       // the state in which the last check found no mismatch; nil: there was a Set since
	mismatches map[hostRoute]bool // of the last check; the value is whether the route should exist
	seen       map[hostRoute]bool // routes that other nodes have announced since they began to run the service
	anew       time.Duration      // earliest time for the next remedy
	asked      bool               // remedyTouch was tried, and may not have helped
	missed     map[netip.Addr]int // consecutive checks in which zebra disagreed with the kernel
	unrouted   map[routerid.ID]bool
}

// Routes that ospfd withholds for no known reason are re-originated every minute: from FRR 10.4 on it drops its
// announcements when an area is added, and does not restore them. If that does not help, it may not know the addresses,
// as sometimes happens when it starts together with srrd; recreating the redistribution makes zebra send them again.
const (
	remedyInterval = time.Minute
	remedyGrace    = 10 * time.Second
)

// remedy is the action taken against routes that ospfd withholds.
type remedy uint8

const (
	noRemedy remedy = iota
	remedyTouch
	remedyRecreate
)

// chooseRemedy returns the remedy that is due. announced is the number of addresses announced in the kernel. The
// redistribution is recreated only if all are missing, so that no working route is withdrawn.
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

// maxQueries is the number of this node's addresses for which ospfd is queried in one check. The other nodes share the
// same number, with at least one each.
const maxQueries = 16

// toQuery selects the routes to query, sorted. A node with many missing routes must not hide those of another.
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

// compare checks the LSDB against the announced addresses, each second until they agree. A mismatch seen in two
// consecutive checks is confirmed by a query to ospfd, because our copy of the LSDB may have gaps.
func (a *Announcer) compare(others *RemoteState) {
	h := &a.audit
	if h.busy || h.agreed == others && a.sync.done {
		return
	}
	before := h.mismatches
	h.mismatches, h.agreed = nil, nil
	if !a.sync.done {
		a.reportWrong(nil, others) // the medium is down or the sync was refused, which other alarms cover
		return
	}
	h.mismatches = a.disagreements(others)
	if len(h.mismatches) == 0 {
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

// confirmed reports the wrong routes and starts the remedies.
func (a *Announcer) confirmed(wrong []wrongRoute, others *RemoteState) {
	wrong = slices.DeleteFunc(wrong, func(w wrongRoute) bool {
		return w.router == a.RouterID && a.states[w.addr].Announced != w.should
	})
	a.reportWrong(wrong, others)
	a.repeatMissed(wrong)
	a.giveUpHidden(wrong)
	announced := 0 // according to the kernel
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

// disagreements returns the routes for which the LSDB contradicts this node's kernel or the other nodes' records, with
// whether each should exist.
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
		// A node that knows that its address is unrouted no longer reports it as announced, and one that awaits its
		// first check does not yet.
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

// succeeds reports whether a router is taking an address over from this node, whose own route masks the absence of the
// successor's.
func (a *Announcer) succeeds(h hostRoute) bool { return a.wants[h.addr].Successor == h.router }

// wrongRoute is a host route that is missing, or there although it should not be.
type wrongRoute struct {
	hostRoute
	should bool
	why    string // if that is known
	missed bool   // zebra has it wrong, too
	hidden bool   // zebra has it, and will never pass it to ospfd
}

// confirm queries ospfd, and returns the mismatches that it confirms, sorted.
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

// reportWrong raises or clears the alarm for each node concerned.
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
