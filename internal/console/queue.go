package console

import (
	"net/http"
	"sync"

	"srr/internal/api/apiserver"
	"srr/internal/base/routerid"
)

// queuedTransport queues requests for a slot, which they hold until their response begins. Refusing them would give all slots to
// the most frequent client. The per-client quotas bound the queue.
type queuedTransport struct {
	next  http.RoundTripper
	slots chan struct{}
}

// RoundTrip implements http.RoundTripper.
func (t queuedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case t.slots <- struct{}{}:
		defer func() { <-t.slots }()
		return t.next.RoundTrip(r)
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// maxForwarding bounds the forwarded queries that await a response from one node. Each costs srrd a TLS handshake, and
// hundreds at once would delay its event loop.
const maxForwarding = 8

// forwardQueues has a queue for each node and priority, so that a hung node delays no query to another node, and viewers
// delay no operator.
type forwardQueues struct {
	mu    sync.Mutex
	slots map[forwardKey]chan struct{}
}

type forwardKey struct {
	node     routerid.ID
	priority apiserver.Priority
}

// wrap returns a transport whose requests wait in the queue of the node and priority.
func (q *forwardQueues) wrap(next http.RoundTripper, node routerid.ID, priority apiserver.Priority) http.RoundTripper {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.slots == nil {
		q.slots = map[forwardKey]chan struct{}{}
	}
	key := forwardKey{node, priority}
	if q.slots[key] == nil {
		q.slots[key] = make(chan struct{}, maxForwarding)
	}
	return queuedTransport{next, q.slots[key]}
}
