package node

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// A service whose check times out may hang, or may be overloaded and still serve its clients. One restart and one
// attempt on each other node cure a hang. More would only add to an overload, so the service then stays where it is
// (docs/internals/decisions/placement.md).

// slowness is what has been tried against the timeouts of a started service.
type slowness struct {
	timedOut  bool          // the last check has timed out
	restarted bool          // timeouts have caused a restart in place
	answered  bool          // a check has succeeded since the start
	upSince   time.Duration // since when all checks have succeeded; 0: the last one has not
	peers     []routerid.ID // the nodes that have given the service up because of timeouts
}

// curedAfter is the minimum time for which the checks must succeed before a restart counts as a cure. An overloaded
// service also responds for a moment after a restart, which has dropped its clients.
const curedAfter = time.Minute

// noteSlowness records the result of a check.
func (n *Node) noteSlowness(i *instance, in Checked) {
	s := &i.check.slow
	up := in.Last == service.Up || in.Last == service.Unknown && in.Health == service.Up
	if s.upSince != 0 {
		healthy := n.clock.Age(s.upSince)
		cured := max(curedAfter, 3*i.spec.CheckInterval)
		if healthy >= cured {
			s.restarted = false
		}
		if healthy >= max(cured, i.spec.RestartWindow) {
			s.peers = nil
		}
	}
	n.noteSince(&s.upSince, up)
	first := !s.answered
	s.timedOut, s.answered = in.TimedOut, s.answered || up
	if up && !first { // the first result notes the nodes whose failure has caused the start
		return
	}
	for _, f := range i.unit.view.facts {
		if f.Node != n.opt.RouterID && gaveUp(i.recordOn(f.Node), service.FailCheckTimeout) && !slices.Contains(s.peers, f.Node) {
			s.peers = append(s.peers, f.Node)
		}
	}
}

// gaveUp reports whether an instance is failed with this code, or is stopping for that reason.
func gaveUp(m *medium.Instance, code service.FailureCode) bool {
	return m.Failure.Code == code && m.Failed()
}

// checkFailure returns the code for a check that reports down.
func (i *instance) checkFailure() service.FailureCode {
	if i.check.slow.timedOut {
		return service.FailCheckTimeout
	}
	return service.FailCheck
}

// restartIsFutile reports whether timeouts have already given the service a fresh start: by a restart in place, or by
// the failover to this node.
func (s *slowness) restartIsFutile() bool {
	return s.restarted || !s.answered && len(s.peers) > 0
}

// asSlowOn reports whether the check times out, and has done so on another node. An operator's `clear` there gives
// that node another chance.
func (i *instance) asSlowOn(node routerid.ID) bool {
	s := &i.check.slow
	return s.timedOut && slices.Contains(s.peers, node) && i.recordOn(node).Failure.Code == service.FailCheckTimeout
}
