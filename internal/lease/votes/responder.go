package votes

import (
	"context"
	"sync"

	"srr/internal/lease"
)

// maxDelayed is how many responses to one node may wait for the disk. Further ones are dropped, and the proposer
// repeats their requests.
const maxDelayed = 2 * maxQueue

// responder passes the requests of one node to a voter. A response that waits for the disk delays no response that
// does not, so responses may change their order.
type responder struct {
	voter   Voter
	from    string
	deliver func([]lease.Response) // called by flush and by run; it must not keep the slice
	ready   []lease.Response       // owned by the caller of handle and flush
	wake    chan struct{}          // capacity 1: delayed is not empty

	mu      sync.Mutex
	delayed []delayed
}

// delayed is a response that waits for the disk.
type delayed struct {
	response lease.Response
	durable  <-chan struct{}
}

func newResponder(v Voter, from string, deliver func([]lease.Response)) *responder {
	return &responder{voter: v, from: from, deliver: deliver, wake: make(chan struct{}, 1)}
}

// handle processes a request. It does not block.
func (r *responder) handle(req *lease.Request) {
	resp, durable := r.voter.Handle(r.from, req)
	if isClosed(durable) {
		r.ready = append(r.ready, resp)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.delayed) < maxDelayed {
		r.delayed = append(r.delayed, delayed{resp, durable})
	}
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// flush delivers the responses that did not have to wait, as one batch.
func (r *responder) flush() {
	if len(r.ready) > 0 {
		r.deliver(r.ready)
		r.ready = r.ready[:0]
	}
}

// run delivers the delayed responses in their order, until ctx ends.
func (r *responder) run(ctx context.Context) {
	for {
		batch, next := r.takeDurable()
		if len(batch) > 0 {
			r.deliver(batch)
		}
		select {
		case <-next:
		case <-r.wake:
		case <-ctx.Done():
			return
		}
	}
}

// takeDurable removes the responses that may be sent, and returns what the next one waits for; nil: there is none.
func (r *responder) takeDurable() (batch []lease.Response, next <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for ; len(r.delayed) > 0; r.delayed = r.delayed[1:] {
		first := &r.delayed[0]
		if !isClosed(first.durable) {
			return batch, first.durable
		}
		batch = append(batch, first.response)
	}
	r.delayed = nil
	return batch, nil
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
