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
	isProbe   bool          // see Found.ByCheck
	overruled bool          // the check reports down, but no other node could run the service
	// every is the check interval while the first result after a start or restart is pending, and otherwise 0. since
	// is when that wait began.
	every, since    time.Duration
	startupDeadline time.Duration // down is tolerated until then; 0 after the first other result
	invocation      string        // of the start from outside that began the wait, see Starting
	slow            slowness
	relapse         relapse
	// readyAt is when the program first passed its check; 0: it has not. inheritedReadyAt is that of the previous srrd.
	readyAt, inheritedReadyAt time.Duration
	// inheritsHang is set while the stop of a previous srrd's recovery lasts, which gets no start timeout.
	inheritsHang bool
}

// checked is the health check state that outlives a stop.
type checked struct {
	now  uint64 // each change requests an immediate check
	text string
	at   time.Time

	passedAt time.Duration // of the last result that was up; 0: there was none
}

// Starting reports that the program of a started service is being started again: a `restart` has ended the former
// processes, or systemd restarts the unit without srrd. It is repeated for as long as systemd works on that.
type Starting struct {
	Service string
	Call    uint64 // the ID of the `restart`; 0: srrd has not asked for it
	// Ago is how much of the start timeout has passed: since the end of a start that srrd has noticed only now, or
	// since the beginning of a step that may hang, such as the stop of a restart.
	Ago time.Duration
	// IsUp means that Ago counts from the end of a start. A new srrd gets that report for each unit that it adopts.
	IsUp bool
	// IsStopping means that the former processes have yet to end.
	IsStopping bool
	// Invocation identifies a start that systemd makes after a failure (Restart=); empty for any other.
	Invocation string
}

func (Starting) isInput() {}

// awaitCheck requests the first check after a start or a restart. The service may be down until its start timeout has
// passed (docs/internals/decisions/placement.md).
func (n *Node) awaitCheck(i *instance) {
	if i.spec.Ranked && !i.spec.WithAddresses { // this check runs continuously
		return
	}
	i.checked.now++
	if !i.spec.HasCheck || i.spec.Ranked {
		return
	}
	i.check.every = firstCheck
	i.check.since = n.now.Boot
	i.check.startupDeadline = n.startupDeadline(i)
	i.check.invocation = ""
	i.check.readyAt = 0
}

// hasPassedSince reports whether a previous srrd has seen the program pass its check after this start.
func (n *Node) hasPassedSince(i *instance, start Starting) bool {
	const reportDelay = time.Second // makes the start seem more recent
	readyAt := i.check.inheritedReadyAt
	return start.IsUp && readyAt != 0 && n.clock.Age(readyAt) < start.Ago+reportDelay
}

// startupDeadline returns until when a program that starts now may be down.
func (n *Node) startupDeadline(i *instance) time.Duration {
	return n.now.Boot + max(i.spec.Timeout[service.Start], time.Second) + n.opt.Tolerance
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
	i.check.relapse = relapse{}
}
