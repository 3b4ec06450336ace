package storage

import (
	"slices"

	"srr/internal/api"
)

// nodesWith returns the nodes that have a service, beginning with first. A configured node that is up counts before it
// reports the service, since the definition may have been applied a moment ago.
func nodesWith(s *api.Snapshot, service, first string, configured ...string) []string {
	nodes := []string{first}
	for i := range s.Services {
		for k := range s.Services[i].Instances {
			if n := s.Services[i].Instances[k].Title(); s.Services[i].Name == service && !slices.Contains(nodes, n) {
				nodes = append(nodes, n)
			}
		}
	}
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.State == api.NodeUp && slices.Contains(configured, n.Name) && !slices.Contains(nodes, n.Name) {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}
