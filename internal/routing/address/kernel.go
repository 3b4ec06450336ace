package address

import (
	"net/netip"
	"time"

	"srr/internal/routing"
)

// Protocol marks our kernel objects: the protocol of our local routes (rtnetlink(7), rtm_protocol) and, from Linux 5.18
// on, of our addresses (IFA_PROTO).
const Protocol = routing.KernelProtocol

// routeMetric keeps our local route apart from the kernel's own (metric 0) for
// the same address, so that ours survives when the address goes.
const routeMetric = 222

// subnetMetric is that of a route to the subnet of a service address. Every route of the host's own wins.
const subnetMetric = 1 << 20

// Kernel is the driver's interface to the operating system.
type Kernel interface {
	// Dump reads everything. An interrupted or partial reading is an error: the entries that it lacks may still exist.
	Dump() (Snapshot, error)
	// Apply carries out the operations in order, all of them, and returns one error per operation; nil if the wanted
	// state holds, even if it already did.
	Apply(ops []Op) []error
	// Changed reports whether another process may have changed something since the last call. It is true when in doubt,
	// such as after lost notifications.
	Changed() bool
	Close() error
}

// Snapshot is the kernel's state.
type Snapshot struct {
	Routes    map[netip.Addr]bool     // our local routes
	Addresses map[netip.Addr]Assigned // all addresses, on all interfaces
	Down      bool                    // lo is down: its addresses receive no packets, and no daemon announces them
}

// Assigned is where an address is.
type Assigned struct {
	Ours  bool  // marked by Protocol, with a lifetime
	Place Place // of ours
	Early Place // of our early address, which does not count as Ours; the zero value: there is none
	// Harmful: ours is an IPv4 address with a prefix, and the host's subnet depends on it or could: it is ahead
	// of the host's own address there (Ahead), or would be a primary address without a route to the subnet.
	Harmful, Ahead bool
	Foreign        string // an interface where it is but not as ours; empty: none
}

// Place is the interface of an address, and the length of its prefix. The zero value: lo, with a host prefix.
type Place struct {
	Index, Bits int
	Label       string // "": none but the name of the interface
}

// prefixed reports whether an address takes part in the kernel's order of primary and secondary addresses.
func (p Place) prefixed(a netip.Addr) bool { return a.Is4() && p.Index != 0 && p.Bits < a.BitLen() }

// misplaced reports whether ours has to be removed and added again to be as wanted.
func (s Assigned) misplaced(w routing.Want) bool {
	return s.Ours && (s.Harmful || s.Place != placeOf(w))
}

func placeOf(w routing.Want) Place {
	if w.LAN.Index == 0 {
		return Place{}
	}
	return Place{w.LAN.Index, w.LAN.Bits, w.LAN.Label}
}

// withdrawal removes ours.
func (s Assigned) withdrawal(a netip.Addr) Op {
	return Op{Action: Withdraw, Addr: a, Place: s.Place, Promote: s.Ahead}
}

// Action is the operation of an Op.
type Action uint8

// The actions, in the order in which Set takes them.
const (
	Withdraw Action = iota // remove our address
	Disown                 // remove our local route
	Own                    // add our local route
	Announce               // add our address, or renew its lifetime
	Hide                   // remove our early address
	Show                   // add our early address, or renew its lifetime
	Raise                  // set lo up; without an address
)

var actionNames = [...]string{"withdraw", "disown", "own", "announce", "hide", "show", "set lo up for"}

// String names the action for messages.
func (a Action) String() string { return actionNames[a] }

// Op is one change of one address.
type Op struct {
	Action Action
	Addr   netip.Addr
	Place  Place // of Withdraw, Announce, Hide and Show
	// Promote, of Withdraw: set promote_secondaries first, or the kernel removes the host's own address, too.
	Promote bool
	// Life is the lifetime for Announce, in whole seconds; 0: the default.
	Life time.Duration
}
