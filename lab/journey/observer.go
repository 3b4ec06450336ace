package journey

import (
	"context"
	"sync"
	"time"

	"srr/lab/ledger"
	"srr/lab/poll"
)

// observer records when PostgreSQL runs on which server, by asking each at its own address: a
// second instance would not have the service address. It does not rely on what srrd reports.
type observer struct {
	dial dialer
	now  func() time.Duration

	mu   sync.Mutex
	runs []*ledger.Holding
}

// watch observes one server until the context ends.
func (o *observer) watch(ctx context.Context, node, addr string) {
	var run *ledger.Holding
	// A response proves that the server ran at some time between request and response. A run thus
	// lasts at least from its first response to its last request.
	seen := func(asked time.Duration) {
		o.mu.Lock()
		defer o.mu.Unlock()
		if run == nil {
			run = &ledger.Holding{Node: node, First: o.now()}
			o.runs = append(o.runs, run)
		}
		run.Last = asked
	}
	for ; ctx.Err() == nil; _ = poll.Sleep(ctx, 200*time.Millisecond) {
		if !o.visit(ctx, addr, seen) {
			run = nil
		}
	}
}

// visit reports whether the port is open. That counts as running: during recovery and shutdown
// PostgreSQL writes, but refuses sessions. It keeps a session as long as it can, since each new one
// costs the server a process.
func (o *observer) visit(ctx context.Context, addr string, seen func(asked time.Duration)) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	asked := o.now()
	s, err := connect(ctx, o.dial, addr, 5*time.Second)
	if err != nil {
		return false
	}
	seen(asked)
	for err = s.login(); err == nil; _ = poll.Sleep(ctx, 100*time.Millisecond) {
		asked = o.now()
		if err = s.ping(); err == nil {
			seen(asked)
		}
	}
	return true
}

// history has the runs that were seen more than once, in the order in which they began.
func (o *observer) history() (h ledger.History) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, run := range o.runs {
		if run.First <= run.Last {
			h = append(h, *run)
		}
	}
	return h
}
