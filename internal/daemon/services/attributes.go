package services

import (
	"fmt"
	"slices"

	"srr/internal/agent"
	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// cluster implements agent.Cluster. It reads the latest snapshot, and publishes attributes in this node's records.
type cluster struct {
	host subsystem.Host
	self string
}

// Peers implements agent.Cluster.
func (c cluster) Peers(name string) (self string, peers []agent.Peer, heard bool) {
	s := c.host.Snapshot()
	if s == nil {
		return c.self, nil, false
	}
	for i := range s.Services {
		if s.Services[i].Name == name {
			peers = peersOf(s, &s.Services[i])
		}
	}
	return c.self, peers, s.Gate.State == api.GateOpen
}

func peersOf(s *api.Snapshot, svc *api.Service) (peers []agent.Peer) {
	for k := range svc.Instances {
		i := &svc.Instances[k]
		if i.RouterID == s.RouterID {
			continue
		}
		online := i.LastKnown.IsZero() && i.Hold != api.Unknown && !i.Has(api.FlagLeaving)
		peers = append(peers, agent.Peer{
			Node: i.Title(), Online: online, Attributes: i.Attributes,
			Holds: i.Occupies() && i.State != service.Starting.String(), Ready: i.State == service.Stopped.String() && !neverStarts(s, i),
		})
	}
	return peers
}

// neverStarts reports whether the node of an instance is drained with --stop. If its score counted, no other instance
// would be promoted either.
func neverStarts(s *api.Snapshot, i *api.Instance) bool {
	return slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return n.RouterID == i.RouterID && n.Has(api.FlagDrainedHard) })
}

// Share implements agent.Cluster.
func (c cluster) Share(name, attributes string) error {
	if len(attributes) > medium.MaxAttributes {
		return fmt.Errorf("the attributes of all nodes take %d bytes, but a record holds only %d: configure the service on fewer nodes", len(attributes), medium.MaxAttributes)
	}
	c.host.Send(node.Attributes{Service: name, Data: attributes})
	return nil
}
