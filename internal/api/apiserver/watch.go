package apiserver

import (
	"context"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
)

const (
	// watchGap is the minimum time between two published snapshots.
	watchGap = 50 * time.Millisecond
	// watchRefresh is how often the backend is polled, in case a notification was lost.
	watchRefresh = time.Second
)

// frame is one snapshot, encoded once for all watchers.
type frame struct {
	sequence uint64
	encoded  []byte
}

// watch broadcasts the newest snapshot to any number of watchers. A slow watcher skips snapshots and never blocks the
// others.
type watch struct {
	snapshot func() api.Snapshot
	wake     chan struct{}

	mu       sync.Mutex
	watchers int
	current  frame
	next     chan struct{} // closed when current is replaced
}

func newWatch(snapshot func() api.Snapshot) *watch {
	return &watch{snapshot: snapshot, wake: make(chan struct{}, 1), next: make(chan struct{})}
}

func (w *watch) changed() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// run publishes frames until ctx ends. It encodes nothing while there are no watchers.
func (w *watch) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.wake:
		case <-clock.Next(watchRefresh):
		}
		if !w.publish() {
			continue
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(watchGap):
		}
	}
}

// publish replaces the frame if there is a new snapshot and at least one watcher.
func (w *watch) publish() bool {
	w.mu.Lock()
	watched := w.watchers > 0
	w.mu.Unlock()
	if !watched {
		return false
	}
	snap := w.snapshot()
	w.mu.Lock()
	same := w.current.encoded != nil && w.current.sequence == snap.Sequence
	w.mu.Unlock()
	if same {
		return false
	}
	f := encode(&snap)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.current = *f
	close(w.next)
	w.next = make(chan struct{})
	return true
}

// each calls send with the newest frame and then with later ones, skipping those that it is too slow for, until ctx
// ends or send fails. No frame is older than the call, so a client that watches after a command sees the command's
// effect.
func (w *watch) each(ctx context.Context, send func(frame) error) error {
	first := w.snapshot().Sequence
	w.mu.Lock()
	w.watchers++
	w.mu.Unlock()
	defer func() {
		w.mu.Lock()
		w.watchers--
		w.mu.Unlock()
	}()
	w.changed()
	for {
		w.mu.Lock()
		f, next := w.current, w.next
		w.mu.Unlock()
		if f.encoded != nil && f.sequence >= first {
			if err := send(f); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-next:
		}
	}
}
