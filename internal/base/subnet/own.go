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

// Own returns the addresses of this host's interfaces, or nil if they cannot be read.
func Own() (all []netip.Addr) {
	host, _ := Read()
	for _, c := range host {
		all = append(all, c.Addr)
	}
	return all
}
