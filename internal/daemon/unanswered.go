package daemon

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/checking"
	"srr/internal/routerid"
	"srr/internal/routing"
	"srr/internal/routing/frr"
	"srr/internal/service"
)

// A filter on a router, or on the host, stops packets for an address that is announced
// everywhere, and only a packet can tell. So each node pings what the others announce.
const (
	pingEvery    = 10 * time.Second // one address
	pingsAtOnce  = 20               // a second, however many addresses there are: 1,000 take 50 s
	pingTimeout  = 900 * time.Millisecond
	pingsMissing = 3  // in a row, one a second, until it is said
	pingsShown   = 16 // addresses in one alarm
)

// pings remembers which addresses answer. Nothing is started or stopped because of it, and an
// address that has never answered proves nothing: there may be a firewall that drops pings.
// The loop owns it.
type pings struct {
	routes   map[hostRoute]*pinged
	answered map[netip.Addr]bool // at any time, whoever announced it
}

// hostRoute is an address that a router announces.
type hostRoute struct {
	router routerid.ID
	addr   netip.Addr
}

func (h hostRoute) compare(o hostRoute) int {
	return cmp.Or(cmp.Compare(h.router, o.router), h.addr.Compare(o.addr))
}

// pinged is an address at one node.
type pinged struct {
	asked  time.Duration // last; 0: never
	asking bool
	missed int // in a row
}

// due returns whom to ask now, and forgets what is announced no more.
func (p *pings) due(now time.Duration, announced map[hostRoute]bool) (due []hostRoute) {
	if p.routes == nil {
		p.routes, p.answered = map[hostRoute]*pinged{}, map[netip.Addr]bool{}
	}
	maps.DeleteFunc(p.routes, func(h hostRoute, _ *pinged) bool { return !announced[h] })
	type turn struct {
		hostRoute
		last time.Duration
	}
	var turns []turn
	for h := range announced {
		x := p.routes[h]
		if x == nil {
			x = &pinged{}
			p.routes[h] = x
		}
		doubted := x.missed > 0 && x.missed < pingsMissing && p.answered[h.addr]
		if !x.asking && (x.asked == 0 || doubted || now >= x.asked+pingEvery) {
			turns = append(turns, turn{h, x.asked})
		}
	}
	slices.SortFunc(turns, func(a, b turn) int {
		if a.last != b.last {
			return cmp.Compare(a.last, b.last)
		}
		return a.compare(b.hostRoute)
	})
	for _, t := range turns[:min(len(turns), pingsAtOnce)] {
		due = append(due, t.hostRoute)
		p.routes[t.hostRoute].asked, p.routes[t.hostRoute].asking = now, true
	}
	return due
}

// took takes an answer, or that there was none; nothing is known where this host could not ask.
func (p *pings) took(h hostRoute, answer service.Health) {
	x := p.routes[h]
	if x == nil {
		return
	}
	x.asking = false
	switch answer {
	case service.Up:
		x.missed, p.answered[h.addr] = 0, true
	case service.Down:
		x.missed++
	}
}

// silent are the addresses that used to answer, by the node that announces them, sorted.
func (p *pings) silent() map[routerid.ID][]netip.Addr {
	out := map[routerid.ID][]netip.Addr{}
	for h, x := range p.routes {
		if x.missed >= pingsMissing && p.answered[h.addr] {
			out[h.router] = append(out[h.router], h.addr)
		}
	}
	for _, addrs := range out {
		slices.SortFunc(addrs, netip.Addr.Compare)
	}
	return out
}

// pingOthers asks what is due, each second. What is dark for a reason that is known is not
// asked: its node is away, its router announces nothing, or this host has lost its own routes.
func (d *Daemon) pingOthers(there map[netip.Addr][]frr.HostRoute, all []served) {
	announced := make(map[hostRoute]bool, len(all))
	for _, s := range all {
		here := d.applied.states[s.addr]
		routed := slices.ContainsFunc(there[s.addr], func(h frr.HostRoute) bool { return h.Router == s.router }) ||
			(s.by == routing.BGP || s.by == routing.OSPF6) && !s.unreached
		if s.announced && routed && !here.Owned && !here.Announced {
			announced[s.hostRoute] = true
		}
	}
	if _, lost := d.alarms["zebra"]; lost {
		announced = nil
	}
	for _, h := range d.pings.due(bootTime(), announced) {
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), pingTimeout)
			defer cancel()
			r := (&checking.ICMP{Target: h.addr}).Check(ctx)
			d.inLoopSoon(func() { d.pings.took(h, r.Health) })
		}()
	}
	d.tellSilent()
}

func (d *Daemon) tellSilent() {
	const code = string(alarm.NoAnswer)
	silent := d.pings.silent()
	for _, a := range d.alarms {
		if _, still := silent[a.RouterID]; a.Code == code && !still {
			silent[a.RouterID] = nil
		}
	}
	for id, addrs := range silent {
		a := api.NewAlarm(alarm.NoAnswer, api.Alarm{RouterID: id})
		if len(addrs) > 0 {
			shown := fmt.Sprint(addrs[:min(len(addrs), pingsShown)])
			a.Text = fmt.Sprintf("%s announces %s, and pings from here are not answered any more", d.core.Others().NameOf(id), shown[1:len(shown)-1])
			if more := len(addrs) - pingsShown; more > 0 {
				a.Text += fmt.Sprintf(" (nor from %d more)", more)
			}
		}
		d.alarm(code+" "+id.String(), a)
	}
}
