package systemd

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// maxPrecedence is how long a request that does not finish can delay others.
const maxPrecedence = 30 * time.Second

// precedence is a set of requests in progress that less urgent ones wait for. The zero value is empty.
//
// systemd serves requests in order, runs its jobs only while none is waiting, and does neither during a reload. On a
// slow host, srrd's own queries would otherwise make its probes and the creation of its scopes time out.
type precedence struct {
	mu      sync.Mutex
	pending map[<-chan struct{}]bool
}

// take adds a request, until release is called.
func (p *precedence) take() (release func()) {
	ctx, cancel := context.WithTimeout(context.Background(), maxPrecedence)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pending == nil {
		p.pending = map[<-chan struct{}]bool{}
	}
	p.pending[ctx.Done()] = true
	return func() {
		cancel()
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.pending, ctx.Done())
	}
}

// yield waits for the requests in progress, or until ctx ends. Later ones do not count, so the caller cannot starve.
func (p *precedence) yield(ctx context.Context) {
	p.mu.Lock()
	earlier := slices.Collect(maps.Keys(p.pending))
	p.mu.Unlock()
	for _, done := range earlier {
		select {
		case <-done:
		case <-ctx.Done():
			return
		}
	}
}
