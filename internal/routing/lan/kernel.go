package lan

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"

	"srr/internal/base/subnet"
)

// Kernel is the interface to a host's network interfaces. Linux implements it.
type Kernel interface {
	subnet.Reader
	Tables
	Sysctls
	// OpenPackets opens packet sockets for ARP and neighbor discovery on all interfaces. Until they are closed,
	// goroutines of their own call receive, and hold the lock from before they read a frame.
	OpenPackets(lock sync.Locker, receive func(Frame)) (Packets, error)
}

// Tables reads the kernel's tables. A family is one of netlink's.
type Tables interface {
	Interfaces() ([]net.Interface, error)
	// OutsideRoute returns the route, if any, from an address to a distant one. The source may be unspecified.
	OutsideRoute(from netip.Addr) ([]netlink.Route, error)
	// DefaultRoutes lists those of the main table, the best one first.
	DefaultRoutes(family int) ([]netlink.Route, error)
	Routes(family int) ([]netlink.Route, error)
	// HasRouter reports whether any table has a route beyond the host's own links, on an interface with a carrier.
	HasRouter(family int) bool
	// Neighbors lists those of one interface, or with the index 0 of all.
	Neighbors(index, family int) ([]netlink.Neigh, error)
}

// Sysctls are the settings net.FAMILY.conf.INTERFACE.KEY.
type Sysctls interface {
	// Setting returns "" if there is none.
	Setting(family, name, key string) string
	// Configure writes a setting of IPv4.
	Configure(name, key, value string) error
}

// Packets are open packet sockets.
type Packets interface {
	// Send never blocks. Every frame is repeated, so a loss is not an error.
	Send(Frame)
	// CatchUp receives the queued frames. The caller holds the lock and is about to act on the absence of replies; on a
	// busy host the reader goroutines lag.
	CatchUp()
	Close() error
}

// Frame is an Ethernet frame.
type Frame struct {
	Index    int // of the interface
	Protocol uint16
	Peer     [6]byte // the destination of an outgoing frame, or the source of an incoming one
	Direct   bool    // an incoming frame was sent to this interface alone
	Payload  []byte  // valid only during the call
}

func findInterface(k Kernel, is func(net.Interface) bool) (net.Interface, error) {
	all, err := k.Interfaces()
	if err != nil {
		return net.Interface{}, fmt.Errorf("read interfaces: %w", err)
	}
	at := slices.IndexFunc(all, is)
	if at < 0 {
		return net.Interface{}, errors.New("no such network interface")
	}
	return all[at], nil
}

func interfaceByIndex(k Kernel, index int) (net.Interface, error) {
	return findInterface(k, func(i net.Interface) bool { return i.Index == index })
}

// HaveCarrier reports whether each of the addresses is on an interface that has its carrier.
func HaveCarrier(k Kernel, addrs []netip.Addr) bool {
	subnets, _ := k.Subnets() // unreadable: no carrier is known
	interfaces, _ := k.Interfaces()
	lacksCarrier := func(a netip.Addr) bool {
		at := slices.IndexFunc(subnets, func(c subnet.Connected) bool { return c.Addr == a })
		hasCarrier := func(i net.Interface) bool { return i.Name == subnets[at].Interface && i.Flags&net.FlagRunning != 0 }
		return at < 0 || !slices.ContainsFunc(interfaces, hasCarrier)
	}
	return !slices.ContainsFunc(addrs, lacksCarrier)
}
