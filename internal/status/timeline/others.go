package timeline

import (
	"slices"
	"sync"

	"srr/internal/api"
)

// Transport fetches the journal of a node. It returns nothing for a node to which it has no route.
type Transport func(*api.Node) ([]api.Event, error)

// Unread is a journal that could not be fetched.
type Unread struct {
	Node string
	Err  error
}

// ReadOthers concurrently fetches the journals of the other nodes that are up.
func ReadOthers(nodes []api.Node, fetch Transport) (events []api.Event, unread []Unread) {
	journals := make([][]api.Event, len(nodes))
	faults := make([]error, len(nodes))
	var reading sync.WaitGroup
	for i := range nodes {
		if n := &nodes[i]; !n.Self && n.State == api.NodeUp {
			reading.Go(func() { journals[i], faults[i] = fetch(n) })
		}
	}
	reading.Wait()
	for i, fault := range faults {
		if fault != nil {
			unread = append(unread, Unread{nodes[i].Title(), fault})
		}
	}
	return slices.Concat(journals...), unread
}
