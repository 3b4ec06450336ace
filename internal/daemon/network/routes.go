package network

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/uplink"
)

// applied is the state that the announcers and the core were given last.
type applied struct {
	shown      uint64 // node.Output.Shown
	wants      map[netip.Addr]routing.Want
	states     map[netip.Addr]routing.State
	routes     map[string]node.Route // by service
	ready      readiness
	renewFault string
}

// Route sets the addresses as the core wants them, and reports whether the core has learned something. It is called
// in the loop, like the other methods of this file.
func (n *Network) Route(o *node.Output, again bool) (changed bool) {
	again = again || n.applied.routes == nil
	if o.Shown == n.applied.shown && !again {
		return false
	}
	n.applied.shown = o.Shown
	ws := n.wants(o)
	next := make(map[netip.Addr]routing.Want, len(ws))
	for _, w := range ws {
		next[w.Addr] = w
	}
	if maps.Equal(next, n.applied.wants) && !again {
		return false
	}
	n.applied.wants = next
	states := n.announcer.Set(ws)
	for _, w := range ws {
		s := states[w.Addr]
		s.By = w.By()
		s.Carried = s.Carried || s.By == routing.Connected && n.host.Config().Direct // nothing shows that its route is lost
		states[w.Addr] = s
	}
	n.applied.states = states
	n.noteListed()
	barred := n.followAreas()
	routes := make(map[string]node.Route, len(n.host.Config().ByPriority))
	faults := map[string]error{}
	for _, s := range n.host.Config().ByPriority {
		r := routeOf(s.Addresses, states)
		r.NextHops = n.nextHopsOf(s.Addresses)
		r.IsEarly, r.NotEarly = n.earlyStateOf(s.Addresses)
		path, sessionFault := n.pathOf(s)
		r.Path = path
		r.Barred = subsystem.ErrorText(barred[s.Name])
		if fault := cmp.Or(barred[s.Name], sessionFault); fault != nil {
			faults[s.Name] = fault
		}
		routes[s.Name] = r
	}
	changed = n.reportReady(states, faults)
	var events []node.Input
	for _, s := range n.host.Config().ByPriority {
		if f := routes[s.Name]; n.applied.routes[s.Name] != f {
			events = append(events, node.Routed{Service: s.Name, Route: f})
		}
	}
	if len(events) > 0 {
		n.host.Step(events...)
		n.reportDoubts()
		n.host.Changed() // An announcement is no event, but it completes a move that a client may be waiting for.
		changed = true
	}
	n.applied.routes = routes
	return changed
}

// linkIDs numbers the interfaces and routing protocols, for uplink.LinkSet.
type linkIDs map[string]int

func (ids linkIDs) named(name string) uplink.LinkSet {
	if _, known := ids[name]; !known {
		ids[name] = len(ids)
	}
	return 1 << (ids[name] % uplink.MaxLinks)
}

// routeOf aggregates the states of a service's addresses.
func routeOf(addrs []netip.Addr, states map[netip.Addr]routing.State) node.Route {
	r := node.Route{Owned: len(addrs) > 0}
	for k, a := range addrs {
		s := states[a]
		r.Owned = r.Owned && s.Owned
		r.Announced = r.Announced || s.Announced
		r.Awaited = r.Awaited || s.Awaited
		if r.Err == "" {
			r.Err = subsystem.ErrorText(s.Err)
		}
		r.LAN.Silent.Include(k, s.Link.Silent)
		r.LAN.Heard.Include(k, s.Link.Heard)
		r.LAN.GatewayHeard.Include(k, s.Link.GatewayHeard)
		r.LAN.Split.Include(k, s.Link.Split)
		r.LAN.WasConnected.Include(k, s.Link.WasConnected)
		r.LAN.Neighbors.Add(s.Link.Neighbors[:]...)
		r.Contended = r.Contended || s.Link.Contended
	}
	return r
}

// linkReports returns what the other nodes report about the LAN of the address at position k.
func linkReports(r node.LANReports, k int) routing.LinkReports {
	return routing.LinkReports{
		Holder: r.Holder, Silent: r.Silent.Has(k), Heard: r.Heard.Has(k), GatewayHeard: r.GatewayHeard.Has(k),
		WasConnected: r.WasConnected.Has(k), Neighbors: r.Neighbors,
	}
}

// Renew extends the lifetime of the announced addresses. It logs a lasting fault once; the core raises the alarm.
func (n *Network) Renew() {
	changed, err := n.announcer.Renew()
	if changed {
		n.opt.RouteAgain()
	}
	fault := ""
	if err != nil {
		fault = err.Error()
	}
	if fault != "" && fault != n.applied.renewFault {
		n.host.Log.Warn("addresses were not renewed", "err", fault)
	}
	n.applied.renewFault = fault
}

// States returns the state of each address. The map is immutable.
func (n *Network) States() map[netip.Addr]routing.State { return n.applied.states }

// RouteOf returns the state of the addresses of a service.
func (n *Network) RouteOf(service string) node.Route { return n.applied.routes[service] }

// Arriving reports whether an address is about to be announced, and nothing is known to prevent that.
func (n *Network) Arriving(a netip.Addr) bool {
	state := n.applied.states[a]
	return n.applied.wants[a].Announce && !state.Announced && state.Err == nil
}

// Present returns the addresses that a previous srrd has left announced.
func (n *Network) Present() ([]netip.Addr, error) { return n.driver.Present() }

// Adopt takes over addresses that another program has configured.
func (n *Network) Adopt(places map[netip.Addr]address.Place) error { return n.driver.Adopt(places) }

// wants translates the core's routes for the announcer, and adds the addresses that it must prepare for.
func (n *Network) wants(o *node.Output) (ws []routing.Want) {
	exporter := sync.OnceValue(n.whyAddressesAreExported)
	for _, name := range slices.Sorted(maps.Keys(o.Routes)) {
		r := o.Routes[name]
		for k, a := range r.Addresses {
			w := n.want(name, a)
			w.Reports = linkReports(o.LANs[name], k)
			w.Announce = r.Announce && !slices.Contains(r.Withheld, a)
			w.Early = w.Early && r.Early && !slices.Contains(r.Withheld, a) && exporter() == ""
			if w.Announce {
				w.Inherited, w.Newest, w.Claim = r.Inherited, n.host.Core().NewestClaim(name), n.host.Core().Claim(name)
				w.Concedes = n.host.Core().Concedes(name)
				w.Successor, w.Lifetime = r.Successor, r.Lifetime
			} else {
				w.Succeeded = n.host.Core().Succeeded(name)
				w.Receives = r.Receives && w.LAN.Is()
			}
			ws = append(ws, w)
		}
	}
	for _, s := range n.host.Config().ByPriority {
		if _, owned := o.Routes[s.Name]; owned {
			continue
		}
		for k, a := range s.Addresses {
			w := n.host.Config().Address(s, a)
			w.Reports = linkReports(o.LANs[s.Name], k)
			w.Prepare = true
			w.Early = false
			ws = append(ws, w)
		}
	}
	return ws
}

// want returns how an address of a service is announced. If the service is no longer configured, a host route is
// assumed.
func (n *Network) want(name string, a netip.Addr) routing.Want {
	if s := n.host.Config().Service(name); s != nil {
		return n.host.Config().Address(s, a)
	}
	return n.hostRouteWant(name, a)
}

// hostRouteWant returns how this node would announce an address as a host route.
func (n *Network) hostRouteWant(name string, a netip.Addr) routing.Want {
	r := &n.host.Config().Routing
	return routing.Want{Addr: a, Service: name, BGP: r.BGP, Connected: r.Connected}
}

// readiness is the last report to the core on whether addresses can be announced.
type readiness struct {
	pending bool
	fault   string
	lost    bool
}

// reportReady aggregates the states of all addresses, and reports whether it has sent the core a change. A fault of
// ospfd blocks all starts. Faults of other announcers affect only the services with those addresses (see routeOf), and
// share one alarm.
func (n *Network) reportReady(states map[netip.Addr]routing.State, ofServices map[string]error) (changed bool) {
	pending, fault := n.ospf.Ready()
	var ospfd, others reasons
	for _, name := range slices.Sorted(maps.Keys(ofServices)) {
		if len(others) <= reasonsShown {
			others.add(ofServices[name])
		}
	}
	lost := false
	for _, a := range slices.SortedFunc(maps.Keys(states), netip.Addr.Compare) {
		s := states[a]
		if s.By != routing.OSPF {
			others.add(s.Unable)
			continue
		}
		pending, lost = pending || s.Pending, lost || s.Lost
		if s.Unable != fault {
			ospfd.add(s.Unable)
		}
	}
	if n.alarms.Set(string(alarm.Unreached), api.NewAlarm(alarm.Unreached, api.Alarm{RouterID: n.host.Config().RouterID, Text: others.String()})) {
		n.host.AlarmsChanged()
	}
	err := errors.Join(append(ospfd, fault)...)
	if n.withoutOSPF.Load() { // only the services with OSPF routes are affected; see pathTo
		pending, err = false, nil
	}
	now := readiness{pending: pending}
	if !pending && err != nil {
		now.fault, now.lost = err.Error(), lost
	}
	if now == n.applied.ready {
		return false
	}
	n.applied.ready = now
	if pending {
		err = nil
	}
	n.host.Step(node.Ready{Err: err, Pending: pending, Lost: now.lost})
	return true
}

// reasons is a list of errors with distinct texts.
type reasons []error

func (rs *reasons) add(err error) {
	if err != nil && !slices.ContainsFunc(*rs, func(e error) bool { return e.Error() == err.Error() }) {
		*rs = append(*rs, err)
	}
}

// reasonsShown bounds the length of an alarm: each of 1,000 addresses may have a different error.
const reasonsShown = 4

func (rs reasons) String() string {
	var texts []string
	for _, err := range rs[:min(len(rs), reasonsShown)] {
		texts = append(texts, err.Error())
	}
	if more := len(rs) - reasonsShown; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}
