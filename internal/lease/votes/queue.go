package votes

import (
	"sync"

	"srr/internal/lease"
)

// maxQueue is how many questions wait for a connection; more are lost, and asked again.
const maxQueue = 4096

// queue has the questions that wait for one voter. Unlike a channel it hands a round of renewals over as
// a whole, so that they cost one wake-up and one system call.
type queue struct {
	some chan struct{} // capacity 1: there is something to take

	mu      sync.Mutex // guards the following
	waiting []lease.Request
	taken   []lease.Request
}

func newQueue() *queue { return &queue{some: make(chan struct{}, 1)} }

// add wakes nobody; flush does.
func (q *queue) add(question *lease.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) < maxQueue {
		q.waiting = append(q.waiting, *question)
	}
}

func (q *queue) flush() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return
	}
	select {
	case q.some <- struct{}{}:
	default:
	}
}

// take returns all that waits. The list is good until the next call.
func (q *queue) take() []lease.Request {
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-q.some:
	default:
	}
	q.waiting, q.taken = q.taken[:0], q.waiting
	return q.taken
}
