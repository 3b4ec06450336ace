package follower

import (
	"context"
	"sync"
)

// pauser lets a command end the present attempt to follow, and keep the next one from beginning.
type pauser struct {
	running sync.Mutex // is held by an attempt, or during a pause. It is taken after command, and before io

	mu       sync.Mutex // guards the following
	cancel   context.CancelFunc
	isPaused bool
}

// run makes one attempt, when there is no pause.
func (p *pauser) run(ctx context.Context, attempt func(context.Context) error) error {
	p.running.Lock()
	defer p.running.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p.mu.Lock()
	p.cancel = cancel
	if p.isPaused {
		cancel()
	}
	p.mu.Unlock()
	return attempt(ctx)
}

// pause returns when no attempt runs.
func (p *pauser) pause() {
	p.mu.Lock()
	p.isPaused = true
	if p.cancel != nil {
		p.cancel()
	}
	p.mu.Unlock()
	p.running.Lock()
}

func (p *pauser) resume() {
	p.mu.Lock()
	p.isPaused = false
	p.mu.Unlock()
	p.running.Unlock()
}
