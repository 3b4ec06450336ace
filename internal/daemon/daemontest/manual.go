package daemontest

import "time"

// The manual is the specification of the judge. These times are those of docs/timers.md, and deliberately not the
// constants of srrd.

// citation is a passage of the manual. TestCitations fails if its page no longer has it.
type citation struct{ page, text string }

const (
	heartbeat = 250 * time.Millisecond
	// detachFor is the time after which the services of a detached srrd are taken over.
	detachFor  = time.Minute + 2*time.Second
	aloneAfter = time.Minute
	// rebootHold is how long a host that has rebooted unnoticed counts as holding its services.
	rebootHold = 6 * time.Second
	// handOverTime is how long an exiting srrd waits for a successor.
	handOverTime = 3 * time.Second
	// joinTime is how long a node listens before it starts a service.
	joinTime = 4 * time.Second
	// silentJoinTime replaces it if the host of a peer responds, but not its srrd.
	silentJoinTime = 8 * time.Second
	// reconnectTime is how long the members take to use a path that works again.
	reconnectTime = 3 * time.Second
	failbackDelay = 5 * time.Second
	firstRetry    = 5 * time.Second
	stopRetry     = 5 * time.Second

	pathTestInterval  = time.Second
	gatewaySilence    = 3 * time.Second
	recallAfter       = 10 * time.Second
	recallOutlasts    = time.Minute
	pathRepair        = 5 * time.Second
	slowestRenewal    = time.Second
	probeInterval     = 3 * time.Second
	pingTimeout       = 900 * time.Millisecond
	probeFailure      = 8 * time.Second
	preflightInterval = 30 * time.Second

	// noticeDelay is how long a problem lasts before it is notified, and quietAfterJoin how long a new srrd notifies none.
	noticeDelay    = 2 * time.Second
	quietAfterJoin = 10 * time.Second

	// fenceTime is how long a virtual device takes for "off" and its confirmation.
	fenceTime = time.Second
	// fenceRetry is how long a repaired device may remain unused.
	fenceRetry = 10 * time.Second

	checkTimeout  = 3 * time.Second
	checkFall     = 2
	restartDelays = (0 + 1 + 2) * time.Second
	maxRestarts   = 3
	restartWindow = 10 * time.Minute
)

// A failback waits for flapHoldOff after flapCount faults of a path.
const (
	flapCount   = 3
	flapHoldOff = time.Minute
)

// The settings of the services.
const (
	checkInterval = time.Second
	startTimeout  = 8 * time.Second
)

// timer is a time that depends on the configuration.
type timer func(Features) time.Duration

func fixed(d time.Duration) timer { return func(Features) time.Duration { return d } }

func plusTolerance(d time.Duration) timer {
	return func(f Features) time.Duration { return d + f.Tolerance }
}

var (
	atOnce        = fixed(0)
	hostLoss      = plusTolerance(3 * heartbeat)
	shortestFault = plusTolerance(2*heartbeat - requestInterval) // that loses three heartbeats, as sampled
	deadAfter     = plusTolerance(7 * time.Second)
	addressExpiry = plusTolerance(5 * time.Second)
	deadPort      = plusTolerance(3 * time.Second)
	pathFault     = plusTolerance(pathTestInterval + 3*time.Second)
	gatewayLoss   = plusTolerance(gatewaySilence + 3*time.Second)
	trialMove     = plusTolerance(12 * time.Second) // the wait for the next probe, and "about 10 s"
	comeback      = plusTolerance(6 * time.Second)
	hungDisk      = plusTolerance(5 * time.Second)
	failedCheck   = fixed(checkFall * checkInterval)
	hungCheck     = plusTolerance(checkFall * (checkInterval + checkTimeout))
	startFailure  = plusTolerance(startTimeout)
)

// carrierLoss concerns a host route as a fault of the default route.
func carrierLoss(f Features) time.Duration {
	if f.Routed {
		return pathFault(f)
	}
	return pathTestInterval + time.Second + f.Tolerance
}

func portLoss(f Features) time.Duration {
	if f.Routed {
		return gatewayLoss(f)
	}
	return deadPort(f)
}

func sessionLoss(f Features) time.Duration {
	if f.RoutingCheck {
		return pathFault(f)
	}
	return trialMove(f)
}

func leaseLength(f Features) time.Duration {
	switch {
	case f.StopTime:
		return f.Tolerance + stopTime + 4*time.Second
	case f.ShortLease && f.Tolerance == 0:
		return shortLease
	}
	return 10*time.Second + 2*f.Tolerance
}

// leaseExpiry is when another node starts the services, and when a voter that has restarted grants a lease.
func leaseExpiry(f Features) time.Duration { return leaseLength(f) * 105 / 100 }

// leaseLapse is the shortest loss of the quorum that stops a service: one that begins just before a renewal, after
// which the connections take up to a second to recover.
func leaseLapse(f Features) time.Duration {
	if f.StopTime {
		return f.Tolerance + 2500*time.Millisecond - 400*time.Millisecond - time.Second
	}
	return leaseLength(f)/2 - 2*min(leaseLength(f)/10, slowestRenewal)
}
