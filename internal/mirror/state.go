package mirror

import "time"

// Copy is the name under which ReplicaState embeds Replica. Gob carries it as a field name, so it must stay.
type Copy = Replica

// ReplicaState is the state of a replica as the primary sees it.
type ReplicaState struct {
	Copy
	Connected bool
	Joining   bool // it is in a resync
	// Done and Total are the progress of its running or last resync, in bytes compared or copied. Sent counts the bytes
	// copied, and Missed the bytes written while the replica was absent.
	Done, Total, Sent, Missed int64
	Left                      time.Duration // until it is up to date, at the recent speed; 0: it is unknown
	Slow                      time.Duration // its lag behind the others, if applications keep waiting for it; else 0
	Problem                   string        // why it is not up to date
	Unreadable                string        // of the primary's local replica: the last read error that could not be repaired
	Stalled                   bool          // of the primary's local replica: it has timed out, and requests keep waiting for it
}

// Replicas returns the state of each replica.
func (h *Primary) Replicas(now time.Duration) []ReplicaState {
	states := make([]ReplicaState, 0, len(h.peers))
	for _, p := range h.peers {
		c := h.record.Of(p.node)
		if c == nil { // it was removed
			continue
		}
		s := ReplicaState{Copy: *c, Connected: p.connected}
		if p.cause != nil && !p.good {
			s.Problem = p.cause.Error()
		}
		if p.cause != nil && !p.good && now < p.backoff.until {
			s.Problem = p.backoff.explain(p.cause, h.wall)
		}
		if p == h.local && h.unreadable != nil {
			s.Unreadable = h.unreadable.Error()
		}
		s.Stalled = p == h.local && h.stalled()
		if r := p.last; r != nil {
			s.Joining, s.Done, s.Total, s.Sent, s.Missed = p.resync != nil, r.done, r.total, r.sent, r.missed
			// Missed blocks may lie in regions that are compared, too, and after a crash some are compared again.
			if size := h.geometry.Size; s.Total > size {
				s.Done, s.Total = int64(float64(s.Done)/float64(s.Total)*float64(size)), size
			}
			if s.Joining {
				s.Left = r.speed.left(now, r.done, r.total)
			}
		}
		if h.required()&p.bit() != 0 {
			s.Slow = p.lag.slow()
		}
		states = append(states, s)
	}
	return states
}

// stalled reports whether requests keep waiting for the local replica or, without that, for the last up-to-date one.
func (h *Primary) stalled() bool {
	for _, p := range h.peers {
		if !p.good || p.evicting || p != h.local && h.local.good {
			continue
		}
		if w := h.waitFor(p); w.expired() && w.waited >= w.timeout+stallThreshold { // it would have been evicted
			return true
		}
	}
	return false
}
