package lease

import (
	"time"

	"srr/internal/base/tolerance"
)

// Deadlines are the times at which the services under a lease must end. They are absolute times on the node's boot-time
// clock, and are checked again before each action. The field names are a wire format.
type Deadlines struct {
	Stop  time.Duration // withdraw the addresses, call stop
	Kill  time.Duration // kill the remaining processes
	Reset time.Duration // only a reset of the host can end a process that is still alive
	End   time.Duration // the lease has expired
}

// Disown is shortly before Kill: the addresses of a service that has not stopped yet are removed completely.
func (d Deadlines) Disown() time.Duration { return d.Kill - (d.End-d.Kill)/3 }

// term divides a lease. Without a stop time, its parts are shares of the length: Stop is at 50 %, Kill at 85 %, and Reset
// at 95 %. With one, they are the sums of tolerance.LeaseFor.
type term struct {
	length   time.Duration
	stopTime time.Duration
}

// stopAfter is how long the services run without a renewal.
func (t term) stopAfter() time.Duration { return tolerance.StopAfter(t.length, t.stopTime) }

// deadlines returns those of a lease whose last successful renewal was sent at the given time.
func (t term) deadlines(sent time.Duration) Deadlines {
	d := Deadlines{Stop: sent + t.stopAfter(), End: sent + t.length}
	if t.stopTime == 0 {
		d.Kill = sent + t.length*85/100
		d.Reset = sent + t.length*95/100
	} else {
		d.Kill = d.Stop + t.stopTime
		d.Reset = d.End - tolerance.KillMargin/3
	}
	return d
}

// Deadlines returns those of a lease that is renewed at the given time.
func (t Timing) Deadlines(sent time.Duration) Deadlines { return t.term().deadlines(sent) }

func (t Timing) term() term { return term{length: t.Length, stopTime: t.StopTime} }

// The age of the last renewal shortens the stall that a lease survives, so these limit the interval of the renewals.
const (
	slowestRenewal  = time.Second
	stopTimeRenewal = 400 * time.Millisecond
)

func (t term) renewInterval() time.Duration {
	if t.stopTime != 0 {
		return stopTimeRenewal
	}
	return min(t.length/10, slowestRenewal)
}

// equivalent returns the length of a lease without a stop time whose services stop at the same time.
func (t term) equivalent() time.Duration { return min(2*t.stopAfter(), MaxLength) }
