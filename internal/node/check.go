package node

import (
	"time"

	"srr/internal/service"
)

const (
	firstCheck      = 20 * time.Millisecond  // initial retry interval of the check before the announcement; doubles
	firstCheckMax   = 100 * time.Millisecond // its maximum, which bounds the delay in detecting that a service is up
	firstCheckShare = time.Millisecond       // raises the maximum, per service that awaits its first check
)

// checking is the health check state of a started service.
type checking struct {
	health    service.Health
	unknownAt time.Duration // when the health became unknown
	fault     string        // the problem that the last check reported
	overruled bool          // the check reports down, but no other node could run the service
	// every is the check interval while the first result after a start or restart is pending, and otherwise 0. since
	// is when that wait began.
	every, since    time.Duration
	startupDeadline time.Duration // down is tolerated until then; 0 after the first other result
	slow            slowness
}

// checked is the health check state that outlives a stop.
type checked struct {
	now         uint64 // each change requests an immediate check
	text        string
	at          time.Time
	startupTook time.Duration // from start or restart to the first result other than down; 0: unknown
}

// awaitCheck requests the first check after a start or a restart in place, and begins the grace period in which the
// service may still be down (docs/decisions/placement.md).
func (n *Node) awaitCheck(i *instance, after service.Primitive) {
	if i.spec.Ranked && !i.spec.WithAddresses { // this check runs continuously
		return
	}
	i.checked.now++
	if !i.spec.HasCheck || i.spec.Ranked {
		return
	}
	i.check.every, i.check.since = firstCheck, n.now.Boot
	i.check.startupDeadline = n.now.Boot + i.gracePeriod(after) + n.opt.Tolerance
}

// defaultRestartGrace is the grace period after a restart in place if the startup time is unknown, as for an adopted service.
const defaultRestartGrace = 10 * time.Second

// gracePeriod returns how long a service may be down after a primitive. After `restart` that is twice its last startup
// time, because clients are waiting and another node may do better.
func (i *instance) gracePeriod(after service.Primitive) time.Duration {
	most := max(i.spec.Timeout[after], time.Second)
	switch {
	case after == service.Start:
		return most
	case i.checked.startupTook == 0:
		return min(most, defaultRestartGrace)
	}
	return min(most, max(2*i.checked.startupTook, time.Second))
}

// firstCheckMax returns the longest interval between first checks. It grows with the number of starting services, to
// bound the total load.
func (n *Node) firstCheckMax() time.Duration {
	waiting := 0
	for _, i := range n.order {
		if i.check.every != 0 {
			waiting++
		}
	}
	return min(max(firstCheckMax, time.Duration(waiting)*firstCheckShare), time.Second)
}

// resetCheck discards the check state of a service whose check was removed, so that nothing waits for a result.
func (n *Node) resetCheck(i *instance) {
	i.serving.ready = i.serving.ready || i.state == service.Started
	i.check.every, i.check.startupDeadline, i.check.health, i.check.unknownAt, i.checked.text = 0, 0, service.Unknown, 0, ""
	i.check.fault, i.check.overruled, i.anycast.failing = "", false, false
	i.check.slow = slowness{}
}
