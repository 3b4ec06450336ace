package console

import (
	"context"
	"sync"
	"time"

	"srr/internal/api/apiserver"
	"srr/internal/identity"
)

// pace selects when a live page is rendered again.
type pace uint8

const (
	still       pace = iota // never: it is the result of a one-time request
	onChange                // when the cluster changes
	everySecond             // also periodically, for data outside the snapshot
)

const (
	// liveGap is the minimum time between two rounds, and liveEach is added per watcher, 0.45 s for 200: each update is
	// encrypted and sent per watcher, and updates are continuous while services move.
	liveGap  = 50 * time.Millisecond
	liveEach = 2 * time.Millisecond
	// liveShare is the pause after a round, as a multiple of its duration, so that rendering takes at most a tenth of a
	// CPU.
	liveShare = 9
	// liveRate limits the bytes per second to all watchers together. A failover of 500 services is 5 MB for 200
	// watchers; as one burst, that would compete with the failover itself for CPU and network.
	liveRate = 10 << 20
	// liveTick is how often pages with the pace everySecond are rendered.
	liveTick = time.Second
)

// liveKey identifies a live page that is shared by all watchers with the same role and URL.
type liveKey struct {
	role   identity.Role
	view   string // path and query
	bearer string // the user on whose behalf another node is queried; "": none
}

// live renders the live pages, each once for all its watchers.
type live struct {
	render func(context.Context, liveKey) (mainResult, error)
	wake   chan struct{}

	mu    sync.Mutex
	views map[liveKey]*liveView
	free  time.Time // when all reserved bytes will have been sent
	pack  apiserver.Packer
}

// liveView is one live page.
type liveView struct {
	watchers int
	pace     pace
	now      cutParts
	whole    []byte        // the current page as a message; nil: not encoded yet
	step     []byte        // the delta from before, as a message; nil: only whole applies
	before   string        // hash
	next     chan struct{} // closed when now is replaced
}

func newLive(render func(context.Context, liveKey) (mainResult, error)) *live {
	return &live{render: render, wake: make(chan struct{}, 1), views: map[liveKey]*liveView{}}
}

func (l *live) changed() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// run renders pages until ctx ends.
func (l *live) run(ctx context.Context) {
	tick := time.NewTicker(liveTick)
	defer tick.Stop()
	for {
		changed := false
		select {
		case <-ctx.Done():
			return
		case <-l.wake:
			changed = true
		case <-tick.C:
		}
		began := time.Now()
		if !l.round(ctx, changed) {
			continue // an idle tick must not delay the next change
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(max(l.gap(), liveShare*time.Since(began), l.busy(time.Now()))):
		}
	}
}

// round renders the live pages that may have changed, and reports whether there were any.
func (l *live) round(ctx context.Context, changed bool) bool {
	due := l.due(changed)
	for _, k := range due {
		got, err := l.render(ctx, k)
		if err != nil {
			continue // watchers keep the previous content
		}
		l.publish(k, got)
	}
	return len(due) > 0
}

func (l *live) due(changed bool) []liveKey {
	l.mu.Lock()
	defer l.mu.Unlock()
	var keys []liveKey
	for k, v := range l.views {
		if changed || v.pace == everySecond || v.now.hash == "" {
			keys = append(keys, k)
		}
	}
	return keys
}

func (l *live) publish(k liveKey, got mainResult) {
	next := cutMain(got.main)
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.views[k]
	if v == nil || v.now.hash == next.hash {
		return
	}
	v.pace, v.whole, v.step, v.before = got.pace, nil, nil, v.now.hash
	if parts, all := next.changed(&v.now); all {
		v.step = l.message(liveMessage{Hash: next.hash, Parts: parts})
	}
	v.now = next
	close(v.next)
	v.next = make(chan struct{})
}

// liveMessage is an update for a browser: the whole main content, or some of its parts.
type liveMessage struct {
	Hash  string            `json:"hash"`
	Main  string            `json:"main,omitempty"`
	Parts map[string]string `json:"parts,omitempty"`
}

// message encodes an update and compresses it once for all watchers, to a tenth, since each watcher costs encryption
// and bandwidth. The length leaks no secret: a live page is rendered for a role, not for a user.
func (l *live) message(m liveMessage) []byte {
	b, err := l.pack.Event("page", m)
	if err != nil {
		panic("encode a part of a page: " + err.Error()) // text always encodes
	}
	return b
}

// each calls send with the updates for a watcher whose page has the hash seen, until ctx ends or send fails. A slow
// watcher skips deltas and gets the whole page; it delays no other.
func (l *live) each(ctx context.Context, k liveKey, seen string, send func([]byte) error) error {
	v := l.enter(k)
	defer l.leave(k)
	for {
		msg, hash, next := l.update(v, seen)
		if msg != nil {
			if err := l.throttle(ctx, len(msg)); err != nil {
				return nil // the watcher is gone
			}
			if err := send(msg); err != nil {
				return err
			}
		}
		seen = hash
		select {
		case <-ctx.Done():
			return nil
		case <-next:
		}
	}
}

// throttle waits until size bytes may be sent.
func (l *live) throttle(ctx context.Context, size int) error {
	wait := l.reserve(time.Now(), size)
	if wait <= 0 {
		return ctx.Err()
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(wait):
		return nil
	}
}

// reserve reserves size bytes after all earlier reservations, and returns the delay.
func (l *live) reserve(now time.Time, size int) (wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.free.Before(now) {
		l.free = now
	}
	wait = l.free.Sub(now)
	l.free = l.free.Add(time.Duration(size) * time.Second / liveRate)
	return wait
}

// busy returns how long the reserved bytes still take to send.
func (l *live) busy(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.free.Sub(now)
}

// gap returns the minimum time between two rounds for the current watchers.
func (l *live) gap() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	gap := liveGap
	for _, v := range l.views {
		gap += time.Duration(v.watchers) * liveEach
	}
	return gap
}

// update returns the update for a watcher whose page has the hash seen.
func (l *live) update(v *liveView, seen string) (msg []byte, hash string, next <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case v.now.hash == "":
		return nil, seen, v.next
	case v.now.hash == seen:
	case v.step != nil && v.before == seen:
		msg = v.step
	default:
		if v.whole == nil {
			v.whole = l.message(liveMessage{Hash: v.now.hash, Main: string(v.now.whole)})
		}
		msg = v.whole
	}
	return msg, v.now.hash, v.next
}

// watched reports whether a page has watchers, which implies that it exists.
func (l *live) watched(k liveKey) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.views[k] != nil
}

func (l *live) enter(k liveKey) *liveView {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.views[k]
	if v == nil {
		v = &liveView{next: make(chan struct{})}
		l.views[k] = v
	}
	v.watchers++
	l.changed()
	return v
}

func (l *live) leave(k liveKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.views[k]
	v.watchers--
	if v.watchers == 0 {
		delete(l.views, k)
	}
}
