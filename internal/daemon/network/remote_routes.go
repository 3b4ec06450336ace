package network

import (
	"net/netip"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/medium/merge"
	"srr/internal/node"
	"srr/internal/routing"
	"srr/internal/routing/frr"
	"srr/internal/service"
)

// remoteRoutes caches the addresses that other nodes serve, and the host routes to them. It is recomputed only after a
// change: with 1,000 services that costs as much as all other work of an idle srrd.
type remoteRoutes struct {
	mediumEvents uint64 // counts the reloads, and the events of the medium except confirmations
	confirmed    bool   // a confirmation has been received or published since at
	inputs       inputVersions
	at           time.Duration
	state        *frr.RemoteState
	stale        staleRoutes
	unsent       bool              // the announcer has not received the state since the last tick
	divertible   node.Divertible   // as last reported
	otherAreas   medium.OtherAreas // likewise
}

// inputVersions identifies the inputs from which remoteRoutes was computed.
type inputVersions struct {
	output, shown, medium, lsdb uint64
	noZebra                     bool
}

// outdate makes the next tick recompute the cache.
func (r *remoteRoutes) outdate() { r.mediumEvents++ }

const (
	// remoteRefresh is the maximum age of the cache: LSAs age out without an event.
	remoteRefresh = time.Minute
	// Confirmations are collected for confirmPerService times the number of services, and for confirmMax at most.
	confirmPerService = 10 * time.Millisecond
	confirmMax        = 10 * time.Second
)

// isDue reports whether the cache must be recomputed. Each confirmation changes the version of the output, which
// therefore says nothing while they arrive. A change of a service's state still counts at once, by its record.
func (r *remoteRoutes) isDue(now time.Duration, is inputVersions, services int) bool {
	maxAge := remoteRefresh
	if r.confirmed {
		is.output = r.inputs.output
		maxAge = min(time.Duration(services)*confirmPerService, confirmMax)
	}
	return is != r.inputs || now-r.at >= maxAge
}

// checkRemoteRoutes is called each second.
func (n *Network) checkRemoteRoutes(now time.Duration) {
	a := &n.remote
	noZebra := n.alarms.Has(string(alarm.Zebra))
	o := n.host.Core().Output()
	is := inputVersions{o.Version, o.Shown, a.mediumEvents, n.lsdb.Version(), noZebra}
	if a.isDue(now, is, len(n.targets)) || n.foreign.pending || a.stale.pending {
		a.inputs, a.at = is, now
		a.confirmed = false
		there, served := n.lsdb.HostRoutes(), n.remoteAddrs()
		a.stale.mark(now, there, served, n.isHeard)
		a.state = n.remoteState(there, served)
		n.reportDivertible(a.state)
		n.reportOtherAreas()
		n.checkForeignRoutes(now, there, served)
		n.prober.setSubjects(n.subjects())
		n.opt.RouteAgain() // the output's version does not cover which claim is the newest
	}
	a.unsent = true
}

// Applied passes the remote state to the announcer after the Set that checkRemoteRoutes has requested, because the
// announcer compares the two. It also sends the tickle ACKs that are due.
func (n *Network) Applied() {
	n.stepTickles()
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
	o.Silent = n.silentMembers()
	o.WithoutOSPF = n.membersWithoutOSPF()
	o.Side = n.host.Core().Side()
	o.HasRollCalls = n.host.Config().Medium.Heartbeats
	o.LackHeartbeats = map[routerid.ID]bool{}
	for _, routes := range there {
		for _, r := range routes {
			o.Up[r.Router] = known.Up(r.Router)
			if known.Reachable()[r.Router].LacksHeartbeats {
				o.LackHeartbeats[r.Router] = true
			}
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
