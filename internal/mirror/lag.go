package mirror

import (
	"time"

	"srr/internal/alarm"
)

const (
	// slowResponse is the lag behind the fastest replica from which a response counts as slow.
	slowResponse = alarm.SlowReplicaLag
	// slowTotal is how long applications must wait for slow responses, within two sweeps, before that is reported.
	slowTotal = alarm.SlowReplicaAfter
)

// lag tracks how long applications wait for a replica that responds late, but within the timeout.
type lag struct {
	waited [2]time.Duration // before and since the last sweep
	until  time.Duration    // the end of the period already counted
	last   time.Duration
}

func (l *lag) observe(first, now time.Duration) {
	if now-first >= slowResponse {
		l.waited[1] += now - max(first, l.until)
		l.until, l.last = now, now-first
	}
}

func (l *lag) age() { l.waited = [2]time.Duration{l.waited[1]} }

// slow returns the replica's latest lag, or 0 if it is not slow.
func (l *lag) slow() time.Duration {
	if l.waited[0]+l.waited[1] < slowTotal {
		return 0
	}
	return l.last
}
