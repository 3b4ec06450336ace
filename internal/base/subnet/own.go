package subnet

import (
	"net/netip"
	"slices"
)

// Reader reads the subnets of a host.
type Reader interface {
	Subnets() ([]Connected, error)
}

// Host is the Reader of this host.
type Host struct{}

// Subnets implements Reader.
func (Host) Subnets() ([]Connected, error) { return Read() }

// HasAny reports whether an interface of a host has one of the addresses, or that cannot be read.
func HasAny(r Reader, all []netip.Addr) bool {
	host, err := r.Subnets()
	assigned := func(c Connected) bool { return slices.Contains(all, c.Addr) }
	return err != nil || slices.ContainsFunc(all, netip.Addr.IsLoopback) || slices.ContainsFunc(host, assigned)
}

// Own returns the addresses of a host's interfaces, or nil if they cannot be read.
func Own(r Reader) (all []netip.Addr) {
	host, _ := r.Subnets()
	for _, c := range host {
		all = append(all, c.Addr)
	}
	return all
}
