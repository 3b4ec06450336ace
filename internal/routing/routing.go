// Package routing brings packets to a service: it owns the service's address
// on this node and announces it to the network.
package routing

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/tolerance"
	"srr/internal/medium"
	"srr/internal/routing/linkwatch"
)

// Want is one address that this node may have to serve. An address that is not listed is neither owned nor announced.
type Want struct {
	Addr    netip.Addr
	Service string // for messages and the journal
	// Prepare: it is neither to be owned nor announced yet, but the service may start here at any time.
	Prepare bool
	// Announce: routers shall send packets here. Without it, the node can only
	// bind to the address and receive what arrives anyway.
	Announce bool
	// Early: until it is announced, programs shall find it on an interface, provided that no other host learns of that.
	Early bool
	// MayBeEarly: the service has a program that needs this, at each start.
	MayBeEarly bool
	// Inherited: with Announce, an announcement left by the previous srrd stays until its lifetime ends. It is neither
	// renewed nor restored.
	Inherited bool
	// Lifetime: with Announce, how long the announcement outlives its last renewal, in whole seconds; 0: the minimum.
	Lifetime time.Duration
	// Newest: with Announce, no other node has claimed the service since. Any other node that announces the address is
	// about to withdraw it, and packets should come here already. It is false on both sides of a handover.
	Newest bool
	// Concedes: with Announce, this node will yield to another one in a few seconds, and needs no better route than that.
	Concedes bool
	Claim    uint64 // with Announce: the service's claim on this node; a newer one is higher
	// Anycast: other nodes announce the address at the same time, and all announcements must have the same metric.
	Anycast bool
	// Successor: with Announce, the router that is about to announce the address, too, and to take it over.
	Successor routerid.ID
	// Succeeded: without Announce, another node is taking the service over from this one, which is healthy. Packets may
	// go on coming here until routers have learned the new route.
	Succeeded bool
	// Overlaps: it is a virtual IP that one node may own for long while another announces it.
	Overlaps bool
	// Receives: without Announce, the holder may forward new connections to this node.
	Receives bool
	LAN      LAN
	Reports  LinkReports
	BGP      bool // the host route is announced by BGP instead of OSPF
	// Connected: the routing daemon exports the host route by its own configuration.
	Connected bool
	// Published: a command of the service directs the traffic to this node, as through the API of a cloud.
	Published bool
	// Routes are those of the service, the same for each of its addresses; nil: none. The pointer keeps
	// a Want comparable.
	Routes *[]Route
}

// LinkReports is what the other nodes report about the LAN of an address.
type LinkReports struct {
	Holder       routerid.ID // the other node that announces the address; 0: none
	Silent       bool        // the gateway or all hosts there do not respond to one of them
	Heard        bool        // a host other than the holder responds to one of them
	GatewayHeard bool        // the gateway responds to one of them
	WasConnected bool        // the nodes have reached each other there
	Neighbors    medium.Neighbors
}

// LinkState is what probes on the LAN of an address have shown.
type LinkState struct {
	linkwatch.State
	Name      string // of the interface, or the subnet if there is none
	Contended bool   // another host is waiting to take the address, or has it already
}

// Route is a kernel route that exists while an address of its service is announced on this node.
type Route struct {
	To       netip.Prefix
	Via, Src netip.Addr // invalid: none
	Dev      string     // "": the kernel finds it by Via
	Metric   uint32
	Table    uint32 // 0: the main one
}

// String writes the route as ip-route(8) does.
func (r Route) String() string {
	text := r.To.String()
	if r.Via.IsValid() {
		text += " via " + r.Via.String()
	}
	if r.Dev != "" {
		text += " dev " + r.Dev
	}
	if r.Src.IsValid() {
		text += " src " + r.Src.String()
	}
	if r.Metric != 0 {
		text += fmt.Sprint(" metric ", r.Metric)
	}
	if r.Table != 0 {
		text += fmt.Sprint(" table ", r.Table)
	}
	return text
}

// KernelProtocol marks the routes and addresses of srrd in the kernel (rtm_protocol, IFA_PROTO).
const KernelProtocol = 222

// Protocol is how an address is announced: the name of an FRR daemon, or a LAN's address resolution protocol.
type Protocol string

// The protocols.
const (
	OSPF  Protocol = "ospfd"
	OSPF6 Protocol = "ospf6d"
	BGP   Protocol = "bgpd"
	ARP   Protocol = "ARP"
	NDP   Protocol = "NDP"
	// Connected is any routing daemon that exports the addresses of lo.
	Connected Protocol = "connected route"
)

// By returns the protocol that announces the address.
func (w Want) By() Protocol {
	switch {
	case w.LAN.Is() && w.Addr.Is4():
		return ARP
	case w.LAN.Is():
		return NDP
	case w.Connected:
		return Connected
	case w.BGP:
		return BGP
	case w.Addr.Is4():
		return OSPF
	}
	return OSPF6
}

// LAN is where an address is taken over by ARP or neighbor discovery. The zero value: nowhere, it is
// a host route.
type LAN struct {
	// Bits is the subnet's prefix length. The full address length means any subnet of Interface.
	Bits      int
	Interface string // "": the one that has the subnet
	Label     string // of an IPv4 address, such as eth0:vip; "": none
	Created   Created
	Refresh   time.Duration // the interval of announcements after the first series; 0: there are none

	// Package lan fills these in.
	Index  int          // of the interface
	Subnet netip.Prefix // needs a route that neither the host's addresses nor this one provide; invalid: none
}

// Created describes an interface that the service or one of its dependencies creates when it starts.
type Created struct {
	Is     bool
	Parent string // the interface that it needs, such as that below a macvlan; "": none is known
}

// Is reports whether the address is on a LAN.
func (l LAN) Is() bool { return l.Bits != 0 }

// State is an Announcer's result for one address.
type State struct {
	By               Protocol // the daemon fills it in
	Owned, Announced bool
	Err              error // why it is not as wanted; nil if it is
	// Unable is why an announcement of the address would not attract traffic; nil if no obstacle is known. No service
	// should start while it is set.
	Unable error
	// Lost: with Unable, an existing announcement is ineffective too, so the service should fail over.
	Lost bool
	// Unrouted: the address was announced here, but no router has the route, and none will soon. The flag outlasts the
	// withdrawal, or the service would come back. Unlike Lost with OSPF, it implies nothing about other addresses.
	Unrouted bool
	// Pending: configuration or a check of the address is in progress, so Unable may be stale.
	Pending bool
	// Awaited: the network has this node's route, and not yet that of Want.Successor. False if that is not known.
	Awaited bool
	// Carried: the address's own link or routing session is known to be up. It is never set with ospfd, whose adjacencies
	// are the medium.
	Carried bool
	Link    LinkState
	Early   EarlyState
	// NextHop is set with Want.Receives: this host on the LAN, if it has an address of its own there.
	NextHop medium.LANHost
}

// EarlyState tells whether Want.Early would have an effect. It is zero where it never has, as for IPv6.
type EarlyState struct {
	Works    bool
	Obstacle string // why it does not
}

// ErrTaken is in State.Err while another host answers for an address that is to be announced.
var ErrTaken = errors.New("this node takes over the address as soon as that host releases it")

// Announcer owns and announces addresses. It is declarative: the driver computes the difference.
// Run has a goroutine of its own; the rest is not safe for concurrent use.
type Announcer interface {
	// Run does the slow work, such as talking to a routing daemon, until ctx ends. It calls changed, which must not
	// block for long, when Set should be called again.
	Run(ctx context.Context, changed func())
	// Set reconciles the host with want and returns the resulting state: one entry per wanted address, and one per
	// unwanted address that is still present. Withdrawals come first. Set must not block for longer than a few
	// milliseconds per hundred changed addresses. It also removes unwanted leftovers of the previous srrd.
	Set(want []Want) map[netip.Addr]State
	// Renew extends the lifetime of all announcements except inherited ones. The daemon's main loop calls it once a
	// second, so announcements expire if that loop hangs. news means that Set should be called again: Renew has
	// repaired something, or has failed to.
	Renew() (news bool, err error)
	// Close withdraws and disowns everything; with leave > 0 (whole seconds) it leaves the announcements in place for
	// that long, for the next srrd.
	Close(leave time.Duration) error
}

// EffectiveLifetime returns the lifetime of an announced address. Unless it is renewed in that time, the kernel removes
// it and the announcement with it.
func (w Want) EffectiveLifetime() time.Duration { return max(w.Lifetime, tolerance.MinAddressLifetime) }
