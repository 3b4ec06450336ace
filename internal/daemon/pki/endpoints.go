package pki

import (
	"slices"

	"srr/internal/config"
	"srr/internal/identity/certsync"
)

// endpoints lists where members answer HTTP, whatever their state: a revoked node counts as absent,
// and must still get the CRL.
func (p *PKI) endpoints() (all []certsync.Endpoint) {
	peers := p.host.Config().Peers
	for _, peer := range peers {
		all = append(all, certsync.Endpoint{Node: peer.Name, RouterID: peer.RouterID(), Address: peer.Address.String()})
	}
	isPeer := func(name string) bool {
		return slices.ContainsFunc(peers, func(peer config.Peer) bool { return peer.Name == name })
	}
	voters := p.voters()
	for _, m := range voters {
		if !isPeer(m.Node) {
			all = append(all, certsync.Endpoint{Node: m.Node, Address: m.Address.String()})
		}
	}
	if s := p.host.Snapshot(); s != nil {
		for _, n := range s.Nodes {
			// A firewall may close consoles to other nodes. A node that can poll the voters does not rely on its own.
			if n.Name != "" && n.Console != "" && !isPeer(n.Name) && (!n.Self || voters == nil) {
				all = append(all, certsync.Endpoint{Node: n.Name, RouterID: n.RouterID, Address: n.Console})
			}
		}
	}
	return all
}
