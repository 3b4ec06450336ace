package keepalived

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

const maxPeers = 32

// findPeers finds one address for each node. keepalived has a list for each instance, and
// these may be in different networks, so all addresses come from one service.
func (c *cluster) findPeers(flags []string) error {
	given, err := parsePeers(flags)
	if err != nil {
		return err
	}
	unicast := c.firstUnicast()
	var unknown []string
	for _, n := range c.nodes {
		n.address = unicast.addressOf(n)
		if i := slices.IndexFunc(given, func(p Peer) bool { return p.Name == n.name }); i >= 0 {
			n.address = given[i].Address
			given = slices.Delete(given, i, i+1)
		}
		if !n.address.IsValid() {
			unknown = append(unknown, n.name+"=ADDRESS")
		}
		c.peers = append(c.peers, Peer{n.name, n.address})
	}
	c.peers = append(c.peers, given...)
	if len(unknown) > 0 {
		return fmt.Errorf("the files do not contain the nodes' addresses, as is usual with multicast VRRP: add --peers %s", strings.Join(unknown, ","))
	}
	if err := validatePeers(c.peers); err != nil {
		return err
	}
	if err := c.checkUnknownPeers(unicast, len(flags) > 0); err != nil {
		return err
	}
	if len(c.peers) < 2 {
		// Nodes that are imported one by one would each be a cluster, and each take the address.
		return fmt.Errorf("%s would be a cluster by itself: give the files of the other nodes too, or add --peers NAME=ADDRESS for each", c.peers[0].Name)
	}
	for _, p := range given {
		c.add(LeftOut, Place{File: "--peers"}, "no file was given for %s, so nothing is written for it: it needs the same peers and services", p.Name)
	}
	return nil
}

func parsePeers(flags []string) (peers []Peer, err error) {
	for _, f := range flags {
		name, text, _ := strings.Cut(f, "=")
		a, err := netip.ParseAddr(text)
		if err != nil || nodeName(name) == "" {
			return nil, fmt.Errorf("--peers %q: write NAME=ADDRESS, such as n1=192.0.2.1", f)
		}
		peers = append(peers, Peer{nodeName(name), a})
	}
	return peers, nil
}

func validatePeers(peers []Peer) error {
	if len(peers) > maxPeers {
		return fmt.Errorf("%d nodes, and a cluster of peers has at most %d", len(peers), maxPeers)
	}
	for i, p := range peers {
		if !reachable(p.Address) {
			return fmt.Errorf("%s cannot be reached at %s, which is link-local or not a unicast address: give another with --peers %[1]s=ADDRESS", p.Name, printable(p.Address.String()))
		}
		for _, o := range peers[:i] {
			switch {
			case o.Name == p.Name:
				return fmt.Errorf("--peers names %s twice", p.Name)
			case o.Address == p.Address:
				return fmt.Errorf("%s and %s both have the address %s: give each its own with --peers, by these names", o.Name, p.Name, p.Address)
			case o.Address.Is4() != p.Address.Is4():
				return fmt.Errorf("%s and %s have addresses of different families: give addresses of one family with --peers", o.Name, p.Name)
			}
		}
	}
	return nil
}

// firstUnicast returns the first service that gives the addresses of the most nodes.
func (c *cluster) firstUnicast() *service {
	best, most := c.services[0], 0
	for _, s := range c.services {
		known := 0
		for _, n := range c.nodes {
			if reachable(s.addressOf(n)) {
				known++
			}
		}
		if known > most {
			best, most = s, known
		}
	}
	return best
}

// addressOf is the source address of the node, or else the one peer that the others list
// and it does not.
func (s *service) addressOf(n *node) netip.Addr {
	own := s.on[n]
	if own == nil {
		return netip.Addr{}
	}
	if own.source.IsValid() {
		return own.source
	}
	candidates := map[netip.Addr]bool{}
	for _, i := range s.on {
		for _, p := range i.peers {
			candidates[p.Addr] = true
		}
	}
	for _, p := range own.peers {
		delete(candidates, p.Addr)
	}
	for _, i := range s.on {
		delete(candidates, i.source)
	}
	for a := range candidates {
		if len(candidates) == 1 {
			return a
		}
	}
	return netip.Addr{}
}

// checkUnknownPeers finds unicast peers of keepalived that are not peers of the new cluster. Omitting a node is an
// error, unless the user has listed the peers.
func (c *cluster) checkUnknownPeers(unicast *service, explicit bool) error {
	for _, n := range c.nodes {
		for _, i := range n.instances {
			if i.source.IsValid() && i.source != n.address {
				c.add(LeftOut, i.Place, "the source address %s is not used: a node has one address for all services, here %s", i.source, n.address)
			}
			for _, p := range i.peers {
				switch {
				case c.isPeer(p.Addr):
				case i == unicast.on[n] && !explicit:
					return p.errorf("%s is not among the nodes whose files were given: give its file too, or add --peers NAME=%[1]s", p.Addr)
				default:
					c.add(LeftOut, p.Place, "unicast_peer %s is not among peers, which has one address for each node: add it if it is a further node", p.Addr)
				}
			}
		}
	}
	return nil
}

func (c *cluster) isPeer(a netip.Addr) bool {
	return slices.ContainsFunc(c.peers, func(p Peer) bool { return p.Address == a })
}
