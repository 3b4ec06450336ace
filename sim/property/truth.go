package property

import (
	"time"

	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// truth is the ground truth of a run, independent of any node's view.
type truth struct {
	world *script.World
	held  map[*host.Host]map[string]*holding
	ended map[*host.Host]time.Duration // when srrd ended last
	began map[*host.Host]time.Duration // and began
	// renewed is until when the last srrd that has ended may have renewed addresses.
	renewed       map[*host.Host]time.Duration
	daemonChanged time.Duration // when any srrd began or ended last
}

// holding is how a machine holds a service.
type holding struct {
	began     time.Duration // start of its processes, or of the announcement
	released  bool          // srrd withdrew the address while it could inform the others
	handsOver bool          // srrd has advertised that it serves until a better node does
}

func newTruth(w *script.World) *truth {
	return &truth{
		world: w, held: map[*host.Host]map[string]*holding{},
		ended: map[*host.Host]time.Duration{}, began: map[*host.Host]time.Duration{}, renewed: map[*host.Host]time.Duration{},
	}
}

func (t *truth) see(e *host.Effect) string {
	switch e.Kind {
	case host.ProcessBegan, host.AddressAnnounced:
		m := t.held[e.Host]
		if m == nil {
			m = map[string]*holding{}
			t.held[e.Host] = m
		}
		if m[e.Service] == nil {
			m[e.Service] = &holding{began: e.At}
		}
		m[e.Service].released = false
	case host.ProcessEnded, host.AddressWithdrawn:
		if x := t.held[e.Host][e.Service]; x != nil && e.Kind == host.AddressWithdrawn && e.Host.Awake() {
			x.released = true
		}
		if !e.Host.Runs(e.Service) && !e.Host.Announces(e.Service) {
			delete(t.held[e.Host], e.Service)
		}
	case host.Said:
		x := t.held[e.Host][e.Event.Subject]
		if x != nil && e.Event.Reason == service.Adopted && isAnycast(e.Host, e.Event.Subject) && !e.Host.Announces(e.Event.Subject) {
			x.began = e.At // it may have been free meanwhile
		}
		if x != nil && e.Event.Reason == service.HandsOver {
			x.handsOver = true
		}
		if x != nil && e.Event.Kind == node.EventState && e.Event.To == service.Stopping && !e.Host.Announces(e.Event.Subject) {
			x.released = e.Host.Spec(e.Event.Subject).Release == service.ReleaseAddress
		}
	case host.DaemonBegan:
		t.began[e.Host], t.daemonChanged = e.At, e.At
	case host.DaemonEnded:
		if t.began[e.Host] >= t.ended[e.Host] { // a daemon that exits during start-up has renewed nothing
			t.renewed[e.Host] = e.At
		}
		t.ended[e.Host], t.daemonChanged = e.At, e.At
	}
	return ""
}

// holds reports whether a machine holds a service in the sense of R2, and since when. A service released by a verified
// stop is held while a process exists. One released with its address is held while that is announced, or a daemon is
// about to announce it or has just died.
func (t *truth) holds(h *host.Host, s *service.Spec) (since time.Duration, held bool) {
	x := t.held[h][s.Name]
	if x == nil {
		return 0, false
	}
	if s.Release == service.ReleaseVerified {
		return x.began, h.Runs(s.Name)
	}
	if h.Announces(s.Name) {
		return x.began, true
	}
	if !h.Runs(s.Name) {
		return 0, false
	}
	if c := h.Core(); c != nil {
		state, _ := c.State(s.Name)
		return x.began, state == service.Starting || state == service.Started
	}
	return x.began, !x.released && t.world.Queue.Now() < t.renewed[h]+script.Shortest(t.world.DeadAfter(s))
}

// quiet reports whether routing has converged: the network has been unchanged for the detection and flooding time, and
// no link loses packets.
func (t *truth) quiet() bool {
	now := t.world.Queue.Now()
	if now < t.world.Disturbed()+t.world.Timers.Dead+6*t.world.Timers.Retransmit {
		return false
	}
	for _, l := range t.world.Net.Links() {
		if l.Loses() {
			return false
		}
	}
	return true
}

// slack bounds the propagation time of a record in a quiet network.
func (t *truth) slack() time.Duration {
	d := 500 * time.Millisecond
	for _, l := range t.world.Net.Links() {
		d += l.Quality().Delay + l.Quality().Jitter
	}
	return d
}

// mutual reports whether two machines have reached each other for so long that each must know the other's state at the
// given time.
func (t *truth) mutual(m, other *host.Host, since time.Duration) bool {
	there, ok := m.Router.ReachedSince(other.ID)
	back, mutual := other.Router.ReachedSince(m.ID)
	return ok && mutual && other.On() && t.quiet() && t.world.Queue.Now()-max(there, back, since) > t.slack() && !t.forgot(m, other)
}

// forgot reports whether a machine, having lost its state file or writes to it (DurableDisk), may not know of a member
// that was silent when its own srrd started.
func (t *truth) forgot(m, other *host.Host) bool {
	const flooded = 3 * time.Second // the first records may wait for the disk
	return t.world.Forgetful(m) && (!other.Awake() || t.began[other]+flooded > t.began[m])
}

// noticed is how long a start may still be pending after its reason has gone: it waits for the disk and for other
// starts.
const noticed = 200 * time.Millisecond

// handed bounds the delay from a record's arrival in the database to the core's reaction: a start blocks the loop for
// up to 50 ms on the disk.
const handed = 70 * time.Millisecond

// knows reports whether a machine must know by now that another, reachable one has held a service since then: its own
// database says so, or the two have been connected for long enough.
func (t *truth) knows(m, other *host.Host, name string, since time.Duration) bool {
	now := t.world.Queue.Now()
	reached, ok := m.Router.ReachedSince(other.ID)
	if !ok || !other.On() || !other.Router.Running() {
		return false
	}
	if r, heard := t.world.Heard(m, other.ID, name); heard && r.Record.Instance.Holds() {
		return now-max(r.Since, reached, m.Router.ListenedSince()) > handed
	}
	return t.mutual(m, other, since)
}

// stoodStill reports whether the machine was paused a moment ago, and may still act on stale knowledge.
func (t *truth) stoodStill(h *host.Host) bool {
	at, ever := h.StoodStill()
	return ever && t.world.Queue.Now() < at+t.world.Timers.Dead+t.slack()
}
