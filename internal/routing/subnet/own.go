package subnet

import (
	"net/netip"
	"slices"
)

// HasAny reports whether an interface of this host has one of the addresses, or that cannot be read.
func HasAny(all []netip.Addr) bool {
	host, err := Read()
	assigned := func(c Connected) bool { return slices.Contains(all, c.Addr) }
	return err != nil || slices.ContainsFunc(all, netip.Addr.IsLoopback) || slices.ContainsFunc(host, assigned)
}
