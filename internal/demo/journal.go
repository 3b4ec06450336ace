package demo

import (
	"context"
	"iter"
	"sync"

	"srr/internal/api"
)

// maxEvents is how many events a journal keeps.
const maxEvents = 5000

// journal keeps a server's newest events in memory.
type journal struct {
	mu     sync.Mutex
	events []api.Event // oldest first; never modified in place
	last   uint64
	added  chan struct{} // closed by the next event
}

func (j *journal) add(e api.Event) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.last++
	e.Sequence = j.last
	j.events = append(j.events[max(len(j.events)+1-maxEvents, 0):], e)
	close(j.added)
	j.added = make(chan struct{})
}

// find returns the events that a query selects, and advances the query past them. more is closed by the next event.
func (j *journal) find(q *api.EventQuery) (found []api.Event, more <-chan struct{}) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, e := range j.events {
		switch {
		case e.Sequence <= q.After, e.Time.Before(q.Since):
		case q.Service != "" && e.Service != q.Service:
		case q.Node != "" && e.Node != q.Node && e.Peer != q.Node:
		case q.Summary && !e.IsSummary():
		case q.Commands && e.Kind != api.EventCommand:
		default:
			found = append(found, e)
		}
	}
	if q.Limit > 0 {
		found = found[max(len(found)-q.Limit, 0):]
	}
	q.After, q.Limit = j.last, 0
	return found, j.added
}

// Events implements apiserver.Backend.
func (j *journal) Events(ctx context.Context, q api.EventQuery) iter.Seq2[api.Event, error] {
	return func(yield func(api.Event, error) bool) {
		for {
			found, more := j.find(&q)
			for _, e := range found {
				if !yield(e, nil) {
					return
				}
			}
			if !q.Follow {
				return
			}
			select {
			case <-ctx.Done():
				return
			case <-more:
			}
		}
	}
}
