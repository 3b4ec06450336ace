package network

import (
	"context"
	"net/netip"
	"os"
	"strings"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/doctor/ecmp"
	"srr/internal/routing"
	"srr/internal/routing/hostroute"
)

// ecmpFindings reports what prevents ECMP to the anycast addresses of this node.
func (n *Network) ecmpFindings(ctx context.Context, c *config.Config, s *api.Snapshot) []doctor.Finding {
	addresses := map[routing.Protocol][]netip.Addr{}
	for i := range c.Services {
		for _, a := range c.Services[i].Addresses {
			if w := c.Address(&c.Services[i], a); w.Anycast {
				addresses[w.By()] = append(addresses[w.By()], a)
			}
		}
	}
	if len(addresses) == 0 {
		return nil
	}
	h := ecmp.Host{
		VTY: n.vty, Nodes: map[routerid.ID]ecmp.Node{}, Self: c.RouterID, LSDB: n.lsdb.Clone(), Now: n.host.SinceBoot(),
		MED: hostroute.AnycastMED, Sysctl: readSysctl,
	}
	for i := range s.Nodes {
		h.Nodes[s.Nodes[i].RouterID] = ecmp.Node{Name: s.Nodes[i].Title(), Down: s.Nodes[i].State == api.NodeDown}
	}
	return h.Findings(ctx, addresses)
}

func readSysctl(path string) string {
	value, _ := os.ReadFile("/proc/sys/" + path)
	return strings.TrimSpace(string(value))
}
