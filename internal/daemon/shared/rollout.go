package shared

import (
	"slices"
	"sync"
	"time"

	"srr/internal/node"
	"srr/internal/sharedconfig"
)

// rollout tells the core when the servers may have different revisions in force. It begins with the reservation, which
// every reachable server grants before any of them gets the revision.
type rollout struct {
	mu    sync.Mutex    // orders the inputs to the core
	since time.Duration // 0: none is in progress
}

func (s *Shared) beginRollout() {
	s.rollout.mu.Lock()
	defer s.rollout.mu.Unlock()
	s.rollout.since = s.host.SinceBoot()
	s.host.Send(node.Rollout{Active: true})
	s.wakeConverger()
}

// endRollout ends the rollout once all reachable servers have loaded the head. It reports whether it still waits.
func (s *Shared) endRollout() (waits bool) {
	s.rollout.mu.Lock()
	defer s.rollout.mu.Unlock()
	if s.rollout.since == 0 {
		return false
	}
	if s.host.SinceBoot() < s.rollout.since+node.MaxRollout && (s.replica.Committing() || s.someServerLags()) {
		return true
	}
	s.rollout.since = 0
	s.host.Send(node.Rollout{})
	return false
}

func (s *Shared) someServerLags() bool {
	v := s.view()
	return v != nil && slices.ContainsFunc(s.statuses(), func(m sharedconfig.Status) bool {
		return m.Reachable && m.Seen != v.Head().ID && slices.Contains(v.Trust.Servers(), m.Name)
	})
}
