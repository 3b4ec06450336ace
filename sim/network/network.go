// Package network simulates a routed network: routers, LANs and point-to-point links with real link-state databases. It
// uses the LSAs of internal/ospf/packet, the database of internal/ospf/lsdb, and internal/ospf/spf for reachability.
// LSAs are flooded hop by hop, with delay, loss, retransmission, reordering and duplication.
//
// Some parts are modelled rather than run: hellos and the election of the designated router (as delays), the database
// exchange (as one transfer), and ospfd's API (Client). There is one area.
package network

import (
	"math/rand/v2"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/ospf/packet"
	"srr/internal/ospf/spf"
	"srr/sim/event"
)

// Timers are those of OSPF on every link (RFC 2328, appendix C; RFC 5880).
type Timers struct {
	Hello      time.Duration
	Dead       time.Duration
	Retransmit time.Duration
	BFD        time.Duration // detection time of BFD; 0: hellos only
	LSInterval time.Duration // between two instances of a router's own LSA
	LSArrival  time.Duration // between two instances that are accepted; 0: MinLSArrival, negative: none
	LSRefresh  time.Duration // of a router's own LSAs; 0: never, for runs in which none reaches MaxAge
}

// arrival returns the effective MinLSArrival.
func (t Timers) arrival() time.Duration {
	if t.LSArrival == 0 {
		return packet.MinLSArrival
	}
	return t.LSArrival
}

// Detect returns the time needed to detect a silent neighbor.
func (t Timers) Detect() time.Duration {
	if t.BFD > 0 {
		return t.BFD
	}
	return t.Dead
}

// Network owns all routers and links.
type Network struct {
	queue   *event.Queue
	random  *rand.Rand
	timers  Timers
	routers []*Router
	links   []*Link
	byID    map[routerid.ID]*Router
	byName  map[string]*Router
	linked  map[string]*Link
	backups bool // LANs have backup designated routers
	// topologies caches SPF input by the digest of a database's router and network LSAs: after each change most routers
	// have the same ones.
	topologies map[uint64]*spf.Topology
	reached    map[question][]routerid.ID
	wrapped    time.Duration
	parts      map[*Router]int // cached components, see Router.Joined; nil: outdated
}

type question struct {
	digest uint64
	root   routerid.ID
}

// New returns an empty network.
func New(q *event.Queue, r *rand.Rand, t Timers) *Network {
	return &Network{
		queue: q, random: r, timers: t,
		byID: map[routerid.ID]*Router{}, byName: map[string]*Router{}, linked: map[string]*Link{},
		topologies: map[uint64]*spf.Topology{}, reached: map[question][]routerid.ID{},
	}
}

// AddRouter adds a router that is not running yet. A host's ospfd never becomes designated router, and computes
// reachability for its client.
func (n *Network) AddRouter(name string, id routerid.ID, host bool) *Router {
	r := &Router{ID: id, Name: name, network: n, host: host, priority: 1}
	if host {
		r.priority = 0
	}
	n.routers = append(n.routers, r)
	n.byID[id], n.byName[name] = r, r
	return r
}

// AddLink connects routers: two by a point-to-point link, or any number by a LAN.
func (n *Network) AddLink(name string, lan bool, routers ...*Router) *Link {
	l := &Link{network: n, Name: name, lan: lan, quality: Good}
	for i, r := range routers {
		p := &port{router: r, link: l, carrier: true, addr: packet.Quad(0x0b000000 + len(n.links)<<8 + i + 1)}
		l.ports = append(l.ports, p)
		r.ports = append(r.ports, p)
	}
	for i, p := range l.ports {
		for _, o := range l.ports[i+1:] {
			a := &adjacency{network: n, link: l, ends: [2]*end{{at: p, of: o}, {at: o, of: p}}}
			l.adjacencies = append(l.adjacencies, a)
			p.neighbors = append(p.neighbors, a.ends[0])
			o.neighbors = append(o.neighbors, a.ends[1])
			a.ends[0].adjacency, a.ends[1].adjacency = a, a
		}
	}
	n.links = append(n.links, l)
	n.linked[name] = l
	return l
}

// Router finds a router by its name, nil if there is none.
func (n *Network) Router(name string) *Router { return n.byName[name] }

// ByID finds a router by its ID, nil if there is none.
func (n *Network) ByID(id routerid.ID) *Router { return n.byID[id] }

// Link finds a link by its name, nil if there is none.
func (n *Network) Link(name string) *Link { return n.linked[name] }

// Links returns all links, in the order in which they were added.
func (n *Network) Links() []*Link { return n.links }

// Routers returns all routers, in the order in which they were added.
func (n *Network) Routers() []*Router { return n.routers }

// Wrapped returns when a router last exhausted or restarted its sequence numbers.
func (n *Network) Wrapped() time.Duration { return n.wrapped }

// between is a random duration.
func (n *Network) between(low, high time.Duration) time.Duration {
	return low + time.Duration(n.random.Int64N(int64(high-low)+1))
}
