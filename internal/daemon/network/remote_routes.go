package network

import (
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/medium/merge"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/frr"
	"srr/internal/service"
	"srr/internal/status/alarm"
)

// remoteRoutes caches the addresses that other nodes serve, and the host routes to them. It is recomputed only after a
// change: with 1,000 services that costs as much as all other work of an idle srrd.
type remoteRoutes struct {
	mediumEvents uint64 // counts the reloads, and the batches with events of the medium
	inputs       inputVersions
	at           time.Duration
	state        *frr.RemoteState
	unsent       bool // the announcer has not received the state since the last tick
}

// inputVersions identifies the inputs from which remoteRoutes was computed.
type inputVersions struct {
	output, medium, lsdb uint64
	noZebra              bool
}

// outdate makes the next tick recompute the cache.
func (r *remoteRoutes) outdate() { r.mediumEvents++ }

// remoteRefresh is the maximum age of the cache: LSAs age out without an event.
const remoteRefresh = time.Minute

// checkRemoteRoutes is called each second.
func (n *Network) checkRemoteRoutes(now time.Duration) {
	a := &n.remote
	noZebra := n.alarms.Has(string(alarm.Zebra))
	if is := (inputVersions{n.host.Core().Output().Version, a.mediumEvents, n.lsdb.Version(), noZebra}); is != a.inputs || now-a.at >= remoteRefresh || n.foreign.pending {
		a.inputs, a.at = is, now
		there, served := n.lsdb.HostRoutes(), n.remoteAddrs()
		a.state = n.remoteState(there, served)
		n.checkForeignRoutes(now, there, served)
		n.prober.setSubjects(n.subjects())
		n.opt.RouteAgain() // the output's version does not cover which claim is the newest
	}
	a.unsent = true
}

// Applied passes the remote state to the announcer after the Set that checkRemoteRoutes has requested, because the
// announcer compares the two.
func (n *Network) Applied() {
	if n.remote.unsent {
		n.remote.unsent = false
		n.ospf.SetRemote(n.remote.state)
	}
}

// hostRoute is an address that a router announces.
type hostRoute struct {
	router routerid.ID
	addr   netip.Addr
}

// remoteAddr is an address of a service that runs on another, reachable node.
type remoteAddr struct {
	hostRoute
	by                   routing.Protocol
	announced, handsOver bool // from that node's record
}

func (n *Network) remoteAddrs() (all []remoteAddr) {
	known := n.host.Core().Others()
	for _, r := range known.Counted() {
		i := r.Instance
		if i.State != service.Started || !known.Up(r.Author) {
			continue
		}
		for _, a := range i.Addresses {
			all = append(all, remoteAddr{
				hostRoute{r.Author, a},
				n.protocolOf(i, a),
				i.Flags.Has(medium.Announced), i.Flags.Has(medium.HandsOver),
			})
		}
	}
	return all
}

// remoteState builds the OSPF announcer's view of the other nodes.
func (n *Network) remoteState(there map[netip.Addr][]frr.HostRoute, all []remoteAddr) *frr.RemoteState {
	known := n.host.Core().Others()
	o := &frr.RemoteState{Routes: there, Up: map[routerid.ID]bool{}, Serving: make([]frr.Serving, 0, len(all))}
	for _, routes := range there {
		for _, r := range routes {
			o.Up[r.Router] = known.Up(r.Router)
		}
	}
	for _, s := range all {
		if s.by == routing.OSPF && known.Reachable()[s.router].Source != merge.SourcePeerLink { // its LSAs may not be visible here
			o.Serving = append(o.Serving, frr.Serving{Router: s.router, Node: known.NameOf(s.router), Addr: s.addr, Announced: s.announced, HandsOver: s.handsOver})
		}
	}
	return o
}

// protocolOf returns the protocol that announces another node's address, or "" if it is unknown. Only the configuration
// of a service says which of its addresses are on a LAN.
func (n *Network) protocolOf(i *medium.Instance, a netip.Addr) routing.Protocol {
	if !i.Flags.Has(medium.OnLAN) {
		return n.hostRouteWant(i.Service, a).By()
	}
	if s := n.host.Config().Service(i.Service); s != nil && s.Digest == i.Digest {
		return n.host.Config().Address(s, a).By()
	}
	return ""
}

// Observe notes events that the core has just processed. It is called in the loop.
func (n *Network) Observe(events []node.Input) {
	if slices.ContainsFunc(events, func(in node.Input) bool { _, is := in.(node.Medium); return is }) {
		n.remote.outdate()
	}
}
