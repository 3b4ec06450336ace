// Package routing brings packets to a service: it owns the service's address
// on this node and announces it to the network.
package routing

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"srr/internal/base/routerid"
)

// Want is one address that this node may have to serve. One that is not named is neither owned
// nor announced.
type Want struct {
	Addr    netip.Addr
	Service string // whose address it is, for messages and journal
	// Prepare: it is neither to be owned nor announced yet, but the service may start here at any time.
	Prepare bool
	// Announce: routers shall send packets here. Without it, the node can only
	// bind to the address and receive what arrives anyway.
	Announce bool
	// Inherited: with Announce, what a predecessor left announced stays so for as long as
	// it lives by itself. It is not renewed, and not announced anew when it is gone.
	Inherited bool
	// Newest: with Announce, no other node has claimed the service since. Whoever else announces the
	// address is about to withdraw it, and packets should come here already.
	Newest bool
	Claim  uint64 // with Announce: that of the service on this node; a newer one is higher
	// Successor: with Announce, the router that is about to announce the address, too, and to take it over.
	Successor routerid.ID
	// Succeeded: without Announce, another node is taking the service over from this one, which works.
	// Packets may go on coming here until routers know the new way.
	Succeeded bool
	LAN       LAN
	BGP       bool // a host route is announced by that, and not by OSPF
	// Routes are those of the service, the same for each of its addresses; nil: none. The pointer keeps
	// a Want comparable.
	Routes *[]Route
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

// Protocol is how the network hears of an address: the name of FRR's daemon, or of what a LAN has.
type Protocol string

// The protocols.
const (
	OSPF  Protocol = "ospfd"
	OSPF6 Protocol = "ospf6d"
	BGP   Protocol = "bgpd"
	ARP   Protocol = "ARP"
	NDP   Protocol = "NDP"
)

// By says who announces the address.
func (w Want) By() Protocol {
	switch {
	case w.LAN.Is() && w.Addr.Is4():
		return ARP
	case w.LAN.Is():
		return NDP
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
	// Bits is the length of the subnet's prefix. That of the address itself: any subnet of Interface.
	Bits      int
	Interface string // "": the one that has the subnet
	Label     string // of an IPv4 address, such as eth0:vip; "": none

	// Package lan fills these in.
	Index  int          // of the interface
	Subnet netip.Prefix // needs a route that neither the host's addresses nor this one provide; invalid: none
}

// Is reports whether the address is on a LAN.
func (l LAN) Is() bool { return l.Bits != 0 }

// State is what an Announcer achieved for one address.
type State struct {
	By               Protocol // the daemon fills it in
	Owned, Announced bool
	Err              error // why it is not as wanted; nil if it is
	// Unable is why nobody would send packets here if the address was announced; nil: they would, as
	// far as is known. Nothing should start for which that is so.
	Unable error
	// Lost: with Unable, nobody reaches it now either, if it is announced. Services are better off elsewhere.
	Lost bool
	// Unrouted: it was announced here, but no router has heard of that, and none will soon. That outlasts the
	// withdrawal, or the service would come back. Unlike Lost with OSPF, it says nothing of the other addresses.
	Unrouted bool
	// Asking: the network is being told of the address, or asked about it. What Unable says is from before.
	Asking bool
	// Awaited: the network has this node's route, and not yet that of Want.Successor. False if that is not known.
	Awaited bool
}

// Announcer owns and announces addresses. It is declarative: the driver computes the difference.
// Run has a goroutine of its own; the rest is not safe for concurrent use.
type Announcer interface {
	// Run does what takes time, such as to speak with a routing daemon, until ctx ends. It calls
	// changed, which must not block for long, when Set has something else to do or to say than before.
	Run(ctx context.Context, changed func())
	// Set makes the world as wanted and says what it is then, one entry per
	// wanted address and one per address that is still there although it
	// should not be. Withdrawals come first. Set must not block for longer
	// than a few milliseconds per hundred changed addresses. What a predecessor left and nobody
	// wants goes, too.
	Set(want []Want) map[netip.Addr]State
	// Renew extends the lifetime of what is announced, but for what is inherited. Called once a second
	// from the daemon's own loop: if that hangs, announcements vanish. With news, Set may have something
	// else to do or to say than before: Renew has mended something, or could not.
	Renew() (news bool, err error)
	// Close withdraws and disowns everything; with leave > 0 (whole seconds) it
	// leaves what is announced for so long, for a successor.
	Close(leave time.Duration) error
}
