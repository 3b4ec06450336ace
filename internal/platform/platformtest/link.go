package platformtest

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
)

// Switch is one broadcast domain. The zero value is ready.
type Switch struct{ ports []*Link }

// Link is an Ethernet interface of a host, with its cable and its switch port.
type Link struct {
	Name string

	host      *Host
	index     int
	mac       mac
	at        *Switch
	addresses []netip.Prefix // of the host's own, the primary one first
	state     LinkState

	dropsLargeFrames bool
	rack             *Rack // nil: it is plugged into the switch itself
}

type mac = [6]byte

var broadcast = mac{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}

// LinkState is the state of a cable and its switch port.
type LinkState int

// The states.
const (
	LinkUp    LinkState = iota
	Unplugged           // no carrier
	DeadPort            // carrier, but no frame passes
)

// loopbackIndex is the index of lo.
const loopbackIndex = 1

// Connect adds the interface ethN, with an address.
func (h *Host) Connect(s *Switch, address netip.Prefix) *Link {
	defer h.world.lock()()
	h.world.links++
	l := &Link{
		Name:      fmt.Sprint("eth", len(h.links)),
		host:      h,
		index:     loopbackIndex + 1 + len(h.links),
		mac:       mac{2, 0, 0, 0, byte(h.world.links >> 8), byte(h.world.links)},
		at:        s,
		addresses: []netip.Prefix{address},
	}
	h.links = append(h.links, l)
	s.ports = append(s.ports, l)
	return l
}

// SetState breaks or repairs the link. Without carrier, the kernel forgets its neighbors.
func (l *Link) SetState(s LinkState) {
	defer l.host.world.lock()()
	l.state = s
	if k := l.host.kernel; k != nil && s == Unplugged {
		maps.DeleteFunc(k.neighbors, func(key neighborKey, _ *neighbor) bool { return key.link == l })
	}
}

// AddAddress gives the host a further address of its own.
func (l *Link) AddAddress(address netip.Prefix) {
	defer l.host.world.lock()()
	if !slices.Contains(l.addresses, address) {
		l.addresses = append(l.addresses, address)
	}
}

// RemoveAddress removes an address of the host's own.
func (l *Link) RemoveAddress(a netip.Addr) {
	defer l.host.world.lock()()
	l.addresses = slices.DeleteFunc(l.addresses, func(p netip.Prefix) bool { return p.Addr() == a })
	l.host.endConnectionsFrom(a)
}

// Works reports whether frames pass the link.
func (l *Link) Works() bool {
	defer l.host.world.lock()()
	return l.works()
}

func (l *Link) works() bool {
	return l.state == LinkUp && l.host.kernel != nil && !l.host.kernel.isPaused()
}

// Reaches reports whether frames pass from the link to another one. It sends none.
func (l *Link) Reaches(other *Link) bool {
	defer l.host.world.lock()()
	return len(l.receivers(other.mac)) > 0
}

// receivers returns the other interfaces that get a frame for a MAC address.
func (l *Link) receivers(to mac) (all []*Link) {
	if !l.works() {
		return nil
	}
	for _, other := range l.at.ports {
		isAddressed := to == broadcast || to == other.mac
		if other != l && isAddressed && other.works() && l.island() == other.island() {
			all = append(all, other)
		}
	}
	return all
}

// addressFor returns the host's first own address in the subnet of a neighbor.
func (l *Link) addressFor(neighbor netip.Addr) (_ netip.Addr, onLink bool) {
	for _, p := range l.addresses {
		if p.Contains(neighbor) {
			return p.Addr(), true
		}
	}
	return netip.Addr{}, false
}
