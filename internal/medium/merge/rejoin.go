package merge

import (
	"time"

	"srr/internal/medium"
)

// deadInterval is OSPF's usual RouterDeadInterval (RFC 2328, appendix C.3).
const deadInterval = 40 * time.Second

// rejoin tracks a member whose srrd is alive while OSPF has no route to it, as after a reboot. It may already have a route
// to this node, and then takes the services over if the peer link ends. It counts as overdue until its routers decide.
type rejoin struct {
	mayCall      bool          // so says a node record that has arrived since its route was lost, or while it joined
	isJoining    bool          // so says its last node record
	convergedAt  time.Duration // until then, its route may be the one from before a reboot
	overdueUntil time.Duration
}

// noteRecord handles a new node record of the member.
func (j *rejoin) noteRecord(flags medium.NodeFlags) {
	const away = medium.CutOff | medium.WithoutOSPF | medium.NodeLeaving | medium.Detached
	j.mayCall = flags&away == 0
	j.isJoining = flags.Has(medium.JoinGate)
	if !j.mayCall {
		j.overdueUntil = 0
	}
}

func (j *rejoin) step(now time.Duration, isRouted, isLinked, hasLSAs bool) (isOverdue bool) {
	if j.isJoining {
		j.convergedAt = now + medium.GuardFor
	}
	switch {
	case isRouted:
		j.mayCall = j.mayCall && now < j.convergedAt
		j.overdueUntil = 0
	case !isLinked:
		j.mayCall = false
	case j.mayCall && hasLSAs:
		j.overdueUntil = now + deadInterval
	}
	return !isLinked && now < j.overdueUntil
}
