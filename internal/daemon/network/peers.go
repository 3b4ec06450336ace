package network

import (
	"net/netip"
	"path/filepath"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/medium/peers"
	"srr/internal/pki/ca"
	"srr/internal/routing/lan"
)

// newPeers creates the links to the other nodes. They are the medium, or a second one beside OSPF.
func (n *Network) newPeers() *peers.Medium {
	authority := filepath.Join(n.host.Config().Paths.PKI, identity.DirCA)
	o := peers.Options{
		Cluster: n.host.Config().Cluster, Heartbeat: n.host.Config().Heartbeat, Identity: n.opt.Identity, Fault: func(node, text string) { n.raise(alarm.PeerLink, node, text) }, Log: n.host.Log,
		PKIHandler: n.opt.PeerHandler, Guests: func() bool { return n.host.Config().OptedIn || ca.Expects(authority, time.Now()) },
		Network: n.host.Sockets, SinceBoot: n.host.SinceBoot,
		Tolerance: n.host.Config().Tolerance,
		LAN:       func() bool { return n.lan.Carrier() },
	}
	o.Self, o.Others = n.members()
	o.Links = n.host.Links
	o.Connections = &n.tickler
	if !n.host.Config().Direct { // OSPF tells whether this node is cut off
		o.BesideOSPF, o.LAN = true, nil
		o.Gateway = func(func(netip.Addr)) (peers.Gateway, error) { return noGateway{}, nil }
		return peers.New(o)
	}
	own := func() netip.Addr {
		self, _ := n.host.Config().Peer(o.Self.Name)
		return self.Address.Addr()
	}
	o.Addressed = func() bool {
		return subnet.HasAny(n.host.Interfaces, append([]netip.Addr{own()}, n.host.Links(o.Self.Name)...))
	}
	o.HowToMove = "change peers on all nodes"
	if n.host.Config().OptedIn {
		o.HowToMove = "run srrctl node address " + o.Self.Name + "=ADDRESS here"
	}
	routed := n.host.Config().Routing.BGP || n.host.Config().Routing.Connected
	o.Gateway = func(answered func(netip.Addr)) (peers.Gateway, error) {
		g, err := lan.OpenGateway(n.host.Interfaces, own, routed, n.lan.IsServiceAddr, answered)
		n.gateway.Store(g)
		return g, err
	}
	return peers.New(o)
}

// members returns this node and the other peers. Beside OSPF, router IDs come from the certificates, and a peer is left
// out until its certificate is known.
func (n *Network) members() (self peers.Peer, others []peers.Peer) {
	c := n.host.Config().Config
	self, others = splitPeers(c)
	if c.Direct {
		return self, others
	}
	self.ID = c.RouterID
	taken := map[routerid.ID]bool{0: true, self.ID: true}
	var known []peers.Peer
	for _, p := range others {
		if h := n.opt.Identity.Named(p.Name); h.Kind == identity.KindNode && !taken[h.RouterID] {
			p.ID, taken[h.RouterID] = h.RouterID, true
			known = append(known, p)
		}
	}
	return self, known
}

// unidentifiedPeers counts the other peers whose certificate is not known yet.
func (n *Network) unidentifiedPeers() (count int) {
	_, others := splitPeers(n.host.Config().Config)
	for _, p := range others {
		if n.opt.Identity.Named(p.Name).Kind == "" {
			count++
		}
	}
	return count
}

// splitPeers returns this node and the other peers.
func splitPeers(c *config.Config) (self peers.Peer, others []peers.Peer) {
	for _, p := range c.Peers {
		if peer := (peers.Peer{Name: p.Name, ID: p.RouterID(), Address: p.Address}); p.Name == c.Name {
			self = peer
		} else {
			others = append(others, peer)
		}
	}
	return self, others
}

// noGateway is a gateway that is not probed, and never responds.
type noGateway struct{}

func (noGateway) Ask(bool)     {}
func (noGateway) Close() error { return nil }
