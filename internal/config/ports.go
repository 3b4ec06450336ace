package config

import (
	"net/netip"
	"slices"
)

// MirrorAddress is where a voter serves its replicas: its voting port plus one.
func (v Voter) MirrorAddress() netip.AddrPort {
	return netip.AddrPortFrom(v.Address.Addr(), v.Address.Port()+1)
}

// listener is a TCP port of this node, with the key that sets it.
type listener struct {
	key     string
	address netip.AddrPort
	at      Position
}

// overlaps reports whether only one of the two can be bound. An unspecified address covers both families.
func (a *listener) overlaps(b *listener) bool {
	x, y := a.address.Addr(), b.address.Addr()
	return a.address.Port() == b.address.Port() && (x == y || x.IsUnspecified() || y.IsUnspecified())
}

// ports warns of two listeners of this node on one port.
func (l *loader) ports(f *File, c *Config) {
	all := l.listeners(f, c)
	for i := range all {
		for k := range i {
			if a, b := &all[i], &all[k]; a.overlaps(b) {
				l.warnAt(a.at, "give one of them another port", "%s and %s both use port %d: only one of them can listen", a.key, b.key, a.address.Port())
			}
		}
	}
}

func (l *loader) listeners(f *File, c *Config) (all []listener) {
	if address, _ := c.VoteAddress(c.Name); c.Votes() {
		v := Voter{Address: address}
		key, at := "quorum.voters."+c.Name, l.where(f.Quorum.Voters[c.Name], f.Peers[c.Name])
		all = append(all, listener{key, v.Address, at})
		if slices.ContainsFunc(c.Services, func(s Service) bool { return s.Agent.Mirror.Device != "" }) {
			all = append(all, listener{"the mirror port, which follows that of " + key + ",", v.MirrorAddress(), at})
		}
	}
	if p, listed := c.Peer(c.Name); listed {
		all = append(all, listener{"peers." + c.Name, p.Address, l.where(f.Peers[c.Name])})
	}
	if c.Console.Listen.IsValid() {
		all = append(all, listener{"console.listen", c.Console.Listen, l.where(&f.Console.Listen)})
	}
	return all
}
