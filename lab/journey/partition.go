package journey

import (
	"context"
	"fmt"
	"slices"
)

// partitioned runs tasks while one host and some others cannot reach each other. The client reaches them all, so
// that it would see a split brain. Packets are lost silently, to an unused MAC address.
func (s *site) partitioned(name string, others []string, during ...task) task {
	return func(ctx context.Context) error {
		var cut, heal []task
		for _, other := range others {
			for from, to := range map[string]string{name: other, other: name} {
				n, err := s.lab.Topology().Node(to)
				if err != nil {
					return err
				}
				cut = append(cut, s.on(from, fmt.Sprintf("ip neigh replace %s dev eth0 lladdr 02:00:00:00:00:01 nud permanent", n.RouterID)))
				heal = append(heal, s.on(from, fmt.Sprintf("ip neigh delete %s dev eth0", n.RouterID)))
			}
		}
		return inOrder(ctx, slices.Concat(cut, during, heal)...)
	}
}
