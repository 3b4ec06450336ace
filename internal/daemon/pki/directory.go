package pki

import (
	"net/netip"

	"srr/internal/transport"
	"srr/internal/transport/members"
)

// Directory lists where the members answer HTTP, including this one: the peer ports, then the vote ports, then the
// consoles. It ignores their state, since a revoked node counts as absent and must still get the CRL.
func (p *PKI) Directory() members.Directory {
	c := p.host.Config()
	links := transport.Links(c.LinksOf)
	var d members.Directory
	for _, peer := range c.Peers {
		d = append(d, members.Endpoint{Member: peer.Name, Port: members.PeerPort, RouterID: peer.RouterID(), Addresses: links.Of(peer.Name, peer.Address)})
	}
	d = append(d, members.OfVoters(p.voters(), links, c.Renumbered)...)
	return append(d, p.consoles()...)
}

// consoles lists the consoles that the nodes advertise. Each listens at one address.
func (p *PKI) consoles() members.Directory {
	s := p.host.Snapshot()
	if s == nil {
		return nil
	}
	var d members.Directory
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if n.Name == "" || n.Console == "" {
			continue
		}
		if at, err := netip.ParseAddrPort(n.Console); err == nil {
			d = append(d, members.Endpoint{Member: n.Name, Port: members.ConsolePort, RouterID: n.RouterID, Addresses: []netip.AddrPort{at}})
		}
	}
	return d
}

// syncEndpoints is the directory for CRLs and renewals. A firewall may close consoles to other nodes, so a node that
// can poll the voters does not rely on its own.
func (p *PKI) syncEndpoints() members.Directory {
	d := p.Directory().Preferred()
	if p.voters() == nil {
		return d
	}
	self := p.host.Config().Name
	return d.Where(func(e members.Endpoint) bool { return e.Member != self || e.Port != members.ConsolePort })
}
