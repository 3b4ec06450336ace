package subnet

import (
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
)

// Own watches an address of this host. It is safe for concurrent use.
type Own struct {
	Addr netip.Addr
	last atomic.Pointer[string] // the interface on which it was seen last
}

// Present reports whether an interface has the address, or that cannot be read.
func (o *Own) Present() bool {
	host, err := Read()
	at := slices.IndexFunc(host, func(c Connected) bool { return c.Addr == o.Addr.WithZone("") })
	if at >= 0 {
		name := host[at].Interface
		o.last.Store(&name)
	}
	return at >= 0 || err != nil || o.Addr.IsLoopback()
}

// Unplugged reports that the interface of the address has no carrier. A missing address is not conclusive: a network
// manager removes it with the carrier, but also when a DHCP lease ends.
func (o *Own) Unplugged() bool {
	o.Present()
	name := o.last.Load()
	if name == nil {
		return false
	}
	i, err := net.InterfaceByName(*name)
	return err == nil && i.Flags&net.FlagRunning == 0
}
