package console

import (
	"context"
	"iter"
	"sync"
	"time"

	"srr/internal/api"
)

// latestEvents caches the newest events, because live pages read them often and scanning a long journal takes seconds.
// It also counts events for the metrics.
type latestEvents struct {
	ready chan struct{} // closed when past events are loaded

	mu          sync.Mutex
	kept        []api.Event // oldest first, at most 2*maxKept
	transitions map[transition]uint64
	commands    uint64
	events      uint64
	summary     uint64 // events with IsSummary
}

type transition struct{ service, to string }

const (
	// maxKept is how many events are kept at least, once there are so many.
	maxKept = 2000
	// maxTransitions bounds the memory: names come from other nodes, too.
	maxTransitions = 50_000
)

func newLatestEvents() *latestEvents {
	return &latestEvents{ready: make(chan struct{}), transitions: map[transition]uint64{}}
}

// journal is the source of events.
type journal interface {
	Events(ctx context.Context, q api.EventQuery) iter.Seq2[api.Event, error]
}

// follow loads past events, then follows new ones until ctx ends.
func (c *latestEvents) follow(ctx context.Context, b journal) {
	var last uint64
	for e, err := range b.Events(ctx, api.EventQuery{Limit: maxKept}) {
		if err != nil {
			break // the journal reports its own damage
		}
		c.keep(e)
		last = e.Sequence
	}
	close(c.ready)
	for ctx.Err() == nil {
		for e, err := range b.Events(ctx, api.EventQuery{After: last, Follow: true}) {
			if err != nil {
				break
			}
			c.add(e)
			last = e.Sequence
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second): // the journal cannot be read: try again
		}
	}
}

func (c *latestEvents) keep(e api.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kept = append(c.kept, e)
	if len(c.kept) >= 2*maxKept {
		c.kept = append([]api.Event(nil), c.kept[maxKept:]...)
	}
}

// add caches and counts a new event.
func (c *latestEvents) add(e api.Event) {
	c.keep(e)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.events++
	if e.IsSummary() {
		c.summary++
	}
	if e.Is(api.EventCommand) {
		c.commands++
	}
	t := transition{e.Service, e.To}
	if _, known := c.transitions[t]; e.To == "" || e.From == e.To || !known && len(c.transitions) >= maxTransitions {
		return
	}
	c.transitions[t]++
}

func (c *latestEvents) summaries() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.summary
}

// newest returns up to limit matching events, newest first.
func (c *latestEvents) newest(ctx context.Context, limit int, wanted func(*api.Event) bool) ([]api.Event, error) {
	select {
	case <-c.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var out []api.Event
	for i := len(c.kept) - 1; i >= 0 && len(out) < limit; i-- {
		if wanted(&c.kept[i]) {
			out = append(out, c.kept[i])
		}
	}
	return out, nil
}
