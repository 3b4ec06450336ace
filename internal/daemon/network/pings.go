package network

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sort"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/checking"
	"srr/internal/daemon/subsystem"
	"srr/internal/routing"
	"srr/internal/routing/frr"
	"srr/internal/service"
)

// A packet filter on a router or host can block an address that is announced correctly, and only a probe detects that.
// So each node pings the addresses that the others announce.
const (
	pingEvery    = 10 * time.Second // per address
	pingsAtOnce  = 20               // per second, regardless of the number of addresses: 1,000 take 50 s
	pingTimeout  = 900 * time.Millisecond
	pingsMissing = 3  // consecutive losses, one second apart, that raise the alarm
	pingsShown   = 16 // addresses in one alarm
)

// pings tracks which addresses respond. It only raises alarms, and ignores addresses that have never responded, because
// a firewall may drop pings. The loop owns it.
type pings struct {
	routes   []pingTarget        // sorted
	answered map[netip.Addr]bool // has ever responded, on any node
	results  chan pingResult     // buffered until the next tick, so that no result wakes the loop
	alarms   subsystem.AlarmSet
}

func newPings() pings {
	return pings{answered: map[netip.Addr]bool{}, results: make(chan pingResult, pingsAtOnce)}
}

// hostRoute is an address that a router announces.
type hostRoute struct {
	router routerid.ID
	addr   netip.Addr
}

func (h hostRoute) compare(o hostRoute) int {
	return cmp.Or(cmp.Compare(h.router, o.router), h.addr.Compare(o.addr))
}

// pingTarget is the ping state of an address on one node.
type pingTarget struct {
	hostRoute
	sentAt   time.Duration // time of the last ping; 0: never
	inFlight bool
	missed   int // in a row
}

// pingResult is the outcome of one ping. The health is unknown if this host could not send it.
type pingResult struct {
	hostRoute
	health service.Health
}

func (p *pings) find(h hostRoute) *pingTarget {
	if i, found := slices.BinarySearchFunc(p.routes, h, pingTarget.compare); found {
		return &p.routes[i]
	}
	return nil
}

// setTargets replaces the targets, and keeps the state of those that remain.
func (p *pings) setTargets(announced []hostRoute) {
	slices.SortFunc(announced, hostRoute.compare)
	next := make([]pingTarget, 0, len(announced))
	for _, h := range slices.Compact(announced) {
		next = append(next, *cmp.Or(p.find(h), &pingTarget{hostRoute: h}))
	}
	p.routes = next
}

// due returns the targets to ping now, least recently pinged first.
func (p *pings) due(now time.Duration) (due []hostRoute) {
	turns := make([]*pingTarget, 0, pingsAtOnce+1)
	for i := range p.routes {
		x := &p.routes[i]
		suspect := x.missed > 0 && x.missed < pingsMissing && p.answered[x.addr]
		if x.inFlight || x.sentAt != 0 && !suspect && now < x.sentAt+pingEvery {
			continue
		}
		at := sort.Search(len(turns), func(k int) bool { return turns[k].sentAt > x.sentAt })
		turns = slices.Insert(turns, at, x)[:min(len(turns)+1, pingsAtOnce)]
	}
	for _, x := range turns {
		due = append(due, x.hostRoute)
		x.sentAt, x.inFlight = now, true
	}
	return due
}

func (p *pings) record(r pingResult) {
	x := p.find(r.hostRoute)
	if x == nil {
		return
	}
	x.inFlight = false
	switch r.health {
	case service.Up:
		x.missed, p.answered[r.addr] = 0, true
	case service.Down:
		x.missed++
	}
}

// silent returns the addresses that have stopped responding, sorted, by announcing node.
func (p *pings) silent() map[routerid.ID][]netip.Addr {
	out := map[routerid.ID][]netip.Addr{}
	for i := range p.routes {
		if x := &p.routes[i]; x.missed >= pingsMissing && p.answered[x.addr] {
			out[x.router] = append(out[x.router], x.addr)
		}
	}
	return out
}

// toPing omits addresses that are unreachable for a known reason, such as a missing route, and those that this node has
// itself.
func (n *Network) toPing(there map[netip.Addr][]frr.HostRoute, all []remoteAddr) (announced []hostRoute) {
	for _, s := range all {
		here := n.applied.states[s.addr]
		routed := slices.ContainsFunc(there[s.addr], func(h frr.HostRoute) bool { return h.Router == s.router }) ||
			(s.by == routing.BGP || s.by == routing.OSPF6) && !s.unreached
		if s.announced && routed && !here.Owned && !here.Announced {
			announced = append(announced, s.hostRoute)
		}
	}
	return announced
}

// ping processes the results of the last second, and sends the pings that are due.
func (n *Network) ping(now time.Duration) {
	for len(n.pings.results) > 0 {
		n.pings.record(<-n.pings.results)
	}
	for _, h := range n.pings.due(now) {
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), pingTimeout)
			defer cancel()
			r := (&checking.ICMP{Target: h.addr, Sockets: &n.echo}).Check(ctx)
			n.pings.results <- pingResult{h, r.Health} // the next tick empties the channel
		}()
	}
	n.checkSilent()
}

func (n *Network) checkSilent() {
	n.pings.alarms = subsystem.AlarmSet{}
	for id, addrs := range n.pings.silent() {
		a := api.NewAlarm(alarm.NoAnswer, api.Alarm{RouterID: id})
		shown := fmt.Sprint(addrs[:min(len(addrs), pingsShown)])
		a.Text = fmt.Sprintf("%s announces %s, which no longer responds to pings from this node", n.host.Core().Others().NameOf(id), shown[1:len(shown)-1])
		if more := len(addrs) - pingsShown; more > 0 {
			a.Text += fmt.Sprintf(" (nor from %d more)", more)
		}
		n.pings.alarms.Set(string(alarm.NoAnswer)+" "+id.String(), a)
	}
}
