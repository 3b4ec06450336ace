package webconsole

import (
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/transport/members"
)

// reachableNodes returns the preferred endpoint of each other node that is up, with its incarnation.
func (c *Console) reachableNodes() members.Directory {
	s := c.host.Snapshot()
	if s == nil {
		return nil
	}
	all := c.directory()
	var reachable members.Directory
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if n.Self || n.Name == "" || n.State != api.NodeUp {
			continue
		}
		if endpoints := endpointsOf(all, n.RouterID); len(endpoints) > 0 {
			e := endpoints[0]
			e.Incarnation = n.Incarnation
			reachable = append(reachable, e)
		}
	}
	return reachable
}

// endpointsOf returns the peer port of a node, and then its console. The former serves the same requests, even on a
// node without a console.
func endpointsOf(d members.Directory, node routerid.ID) members.Directory {
	return d.Where(func(e members.Endpoint) bool { return e.RouterID == node && e.Port != members.VotePort })
}
