package votes

import (
	"sync"

	"srr/internal/lease"
)

// maxQueue bounds the requests that wait for a connection. Further ones are dropped, and repeated by the proposer.
const maxQueue = 4096

// queue holds the requests for one voter. Unlike a channel it hands over a round of renewals as a whole, so that they
// cost one wake-up and one system call.
type queue struct {
	ready chan struct{} // capacity 1: the queue is not empty

	mu      sync.Mutex // guards the following
	waiting []lease.Request
	taken   []lease.Request
}

func newQueue() *queue { return &queue{ready: make(chan struct{}, 1)} }

// add does not wake the consumer; flush does.
func (q *queue) add(req *lease.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) < maxQueue {
		q.waiting = append(q.waiting, *req)
	}
}

func (q *queue) flush() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return
	}
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// putBack queues the requests of the last take again, unless there are newer ones.
func (q *queue) putBack() {
	q.mu.Lock()
	if len(q.waiting) == 0 {
		q.waiting = append(q.waiting, q.taken...)
	}
	q.mu.Unlock()
	q.flush()
}

// take drains the queue. The slice is valid until the next call.
func (q *queue) take() []lease.Request {
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-q.ready:
	default:
	}
	q.waiting, q.taken = q.taken[:0], q.waiting
	return q.taken
}
