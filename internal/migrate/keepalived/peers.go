package keepalived

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"srr/internal/migrate"
)

const (
	maxPeers = 32
	maxLinks = 8 // addresses of a node
)

// findPeers finds the addresses of each node. keepalived has a list for each instance, and these may be in different
// networks. So the first addresses all come from one service, and those of the others become redundant links.
func (c *cluster) findPeers(flags []string) error {
	given, err := parsePeers(flags)
	if err != nil {
		return err
	}
	unicast := c.firstUnicast()
	var unknown []string
	for _, n := range c.nodes {
		peer := Peer{Name: n.name, Address: unicast.addressOf(n)}
		if i := slices.IndexFunc(given, func(p Peer) bool { return p.Name == n.name }); i >= 0 {
			peer = given[i]
			given = slices.Delete(given, i, i+1)
		}
		if !peer.Address.IsValid() {
			unknown = append(unknown, n.name+"=ADDRESS")
		}
		c.peers = append(c.peers, peer)
	}
	c.peers = append(c.peers, given...)
	if len(unknown) > 0 {
		return fmt.Errorf("the files do not contain the nodes' addresses, as is usual with multicast VRRP: add --peers %s", strings.Join(unknown, ","))
	}
	if err := validatePeers(c.peers); err != nil {
		return err
	}
	c.addLinks()
	c.noteUnusedPaths()
	if err := c.checkUnknownPeers(unicast, len(flags) > 0); err != nil {
		return err
	}
	if len(c.peers) < 2 {
		// Nodes that are imported one by one would each be a cluster, and each take the address.
		return fmt.Errorf("%s would be a cluster by itself: give the files of the other nodes too, or add --peers NAME=ADDRESS for each", c.peers[0].Name)
	}
	for _, p := range given {
		c.Add(LeftOut, Place{File: "--peers"}, "no file was given for %s, so nothing is written for it: it needs the same peers and services", p.Name)
	}
	return nil
}

// addLinks gives the nodes the addresses of all other VRRP paths.
func (c *cluster) addLinks() {
	for _, s := range c.services {
		for k, n := range c.nodes {
			p, a := &c.peers[k], s.addressOf(n)
			if reachable(a) && !c.isPeer(a) && !c.isVirtual(a) && len(p.Links) < maxLinks-1 {
				p.Links = append(p.Links, a)
			}
		}
	}
}

func (c *cluster) isVirtual(a netip.Addr) bool {
	for _, n := range c.nodes {
		for _, i := range n.instances {
			if slices.ContainsFunc(i.addresses, func(v address) bool { return v.Addr() == a }) {
				return true
			}
		}
	}
	return false
}

// noteUnusedPaths adds a note if multicast VRRP used more networks than the nodes have addresses in.
func (c *cluster) noteUnusedPaths() {
	n := c.nodes[0]
	var devices []string
	for _, i := range n.instances {
		if i.device == "" || slices.Contains(devices, i.device) {
			continue
		}
		devices = append(devices, i.device)
		if len(devices) > 1+len(c.peers[0].Links) && len(i.peers) == 0 {
			c.Add(Changed, i.Place, "VRRP ran on %d interfaces or more, and the nodes are connected by fewer networks: for redundant links, "+
				"give each node its address in each network, as in --peers %s=ADDRESS+ADDRESS", len(devices), n.name)
			return
		}
	}
}

func parsePeers(flags []string) (peers []Peer, err error) {
	for _, f := range flags {
		name, text, _ := strings.Cut(f, "=")
		var all []netip.Addr
		for word := range strings.SplitSeq(text, "+") {
			a, err := netip.ParseAddr(word)
			if err != nil || migrate.NodeName(name) == "" || len(all) == maxLinks || slices.Contains(all, a) {
				return nil, fmt.Errorf("--peers %q: write NAME=ADDRESS, such as n1=192.0.2.1, or up to %d different addresses with + between them", f, maxLinks)
			}
			all = append(all, a)
		}
		peer := Peer{Name: migrate.NodeName(name), Address: all[0]}
		peer.Links = append(peer.Links, all[1:]...)
		peers = append(peers, peer)
	}
	return peers, nil
}

func validatePeers(peers []Peer) error {
	if len(peers) > maxPeers {
		return fmt.Errorf("%d nodes, and a cluster of peers has at most %d", len(peers), maxPeers)
	}
	for i, p := range peers {
		for _, a := range append([]netip.Addr{p.Address}, p.Links...) {
			if !reachable(a) {
				return fmt.Errorf("%s cannot be reached at %s, which is link-local or not a unicast address: give another with --peers %[1]s=ADDRESS", p.Name, migrate.Printable(a.String()))
			}
			if k := slices.IndexFunc(peers[:i], func(o Peer) bool { return o.Name != p.Name && o.has(a) }); k >= 0 {
				return fmt.Errorf("%s and %s both have the address %s: give each its own with --peers, by these names", peers[k].Name, p.Name, a)
			}
		}
		for _, o := range peers[:i] {
			switch {
			case o.Name == p.Name:
				return fmt.Errorf("--peers names %s twice", p.Name)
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
			if i.source.IsValid() && !c.isPeer(i.source) {
				c.Add(LeftOut, i.Place, "the source address %s is not used: a node has at most %d addresses, and none that is link-local or virtual", i.source, maxLinks)
			}
			for _, p := range i.peers {
				switch {
				case c.isPeer(p.Addr):
				case i == unicast.on[n] && !explicit:
					return p.Errorf("%s is not among the nodes whose files were given: give its file too, or add --peers NAME=%[1]s", p.Addr)
				default:
					c.Add(LeftOut, p.Place, "unicast_peer %s is not among peers: add it to the addresses of its node, or as a further node", p.Addr)
				}
			}
		}
	}
	return nil
}

func (c *cluster) isPeer(a netip.Addr) bool {
	return slices.ContainsFunc(c.peers, func(p Peer) bool { return p.has(a) })
}
