// Package members sends HTTP requests to the other members of a cluster. A Directory lists where they are reached, and
// a Loop repeats an exchange with each of them until it has succeeded.
package members

import (
	"net/netip"
	"slices"

	"srr/internal/lease"
	"srr/internal/sharedconfig/history"
	"srr/internal/transport"
)

// Directory lists the endpoints of members, reachable or not. A member may have one for each Port.
// Its methods return copies.
type Directory []Endpoint

// OfServers returns the peer and vote ports of the servers in the history of a shared cluster.
func OfServers(t *history.Trust) Directory {
	var d Directory
	for _, name := range t.Servers() {
		m := t.Member(name)
		links := transport.Links(func(string) []netip.Addr { return m.Links })
		d = append(d,
			Endpoint{Member: name, Port: PeerPort, RouterID: m.RouterID, Addresses: links.Of(name, m.Peer)},
			Endpoint{Member: name, Port: VotePort, Addresses: links.Of(name, m.Vote)},
		)
	}
	return d
}

// OfVoters returns the vote ports of a voter set. That may have the former address of a voter, which is then tried
// last. Renumbered returns the new one; it may be nil.
func OfVoters(voters []lease.Member, links transport.Links, renumbered func(member string) (netip.AddrPort, bool)) Directory {
	var d Directory
	for _, v := range voters {
		addresses := links.Of(v.Node, v.Address)
		if renumbered != nil {
			if at, ok := renumbered(v.Node); ok && at != v.Address {
				addresses = append(links.Of(v.Node, at), v.Address)
			}
		}
		d = append(d, Endpoint{Member: v.Node, Port: VotePort, Addresses: addresses})
	}
	return d
}

// Where returns the endpoints that satisfy a condition.
func (d Directory) Where(keep func(Endpoint) bool) Directory {
	var kept Directory
	for _, e := range d {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

// On returns the endpoints on one port.
func (d Directory) On(port Port) Directory {
	return d.Where(func(e Endpoint) bool { return e.Port == port })
}

// Of returns the endpoints of one member.
func (d Directory) Of(member string) Directory {
	return d.Where(func(e Endpoint) bool { return e.Member == member })
}

// Without returns the endpoints of all other members.
func (d Directory) Without(member string) Directory {
	return d.Where(func(e Endpoint) bool { return e.Member != member })
}

// Preferred omits the other ports of each member that has a peer port, which serves all their requests.
func (d Directory) Preferred() Directory {
	return d.Where(func(e Endpoint) bool {
		isPeerPort := func(o Endpoint) bool { return o.Member == e.Member && o.Port == PeerPort }
		return e.Port == PeerPort || !slices.ContainsFunc(d, isPeerPort)
	})
}
