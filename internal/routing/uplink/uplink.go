// Package uplink describes whether clients can reach this node. It is pure: package lan reads the routes
// and probes the gateway (docs/internals/decisions/paths.md).
package uplink

import (
	"time"
)

// Answer says whether a gateway or a routing session works.
type Answer uint8

// The answers.
const (
	Unknown Answer = iota
	Yes
	Pending // the first test is in progress, or a fault has only just begun or ended
	No
)

// Verdict is an answer with its reason.
type Verdict struct {
	Answer Answer
	Reason string
	// Flaps means that the path has failed repeatedly, the last time within a minute.
	Flaps bool
}

const (
	// skew is how far apart two nodes can notice the same fault or repair.
	skew = 3 * time.Second
	// A path flaps after flapCount faults, each within flapWindow of the one before.
	flapCount  = 3
	flapWindow = time.Minute
	// maxPending, plus the tolerance, ends the doubt that a series of short faults keeps up. It exceeds that of one fault.
	maxPending = 4 * skew
)

// TestInterval is how often the gateways are tested.
const TestInterval = time.Second

// FailsAfter is how long a fault must last before it counts.
func FailsAfter(tolerance time.Duration) time.Duration { return skew + tolerance }

// Filter keeps a fault that hits all nodes from moving anything. At its beginning and after its end the answer is Pending,
// with which a node neither yields nor displaces another one.
type Filter struct {
	failing      bool
	lasting      bool
	since, until time.Duration
	faults       int // that have lasted, in close succession
	lastFault    time.Duration
	pendingSince time.Duration
}

// Step filters the latest verdict.
func (f *Filter) Step(now, tolerance time.Duration, v Verdict) Verdict {
	if !f.failing {
		f.since = now
	}
	if now > f.lastFault+flapWindow {
		f.faults = 0
	}
	if f.lasting || now >= f.until {
		f.pendingSince = now
	}
	f.failing = v.Answer == No
	wasLasting := f.lasting
	f.lasting = f.failing && now >= f.since+FailsAfter(tolerance)
	if f.failing {
		f.until = now + skew + time.Second
	}
	if f.lasting && !wasLasting {
		f.faults++
	}
	switch {
	case f.lasting:
		f.lastFault = now
	case !f.failing && now >= f.pendingSince+maxPending+tolerance: // it is better than a node that has no path at all
		f.faults = flapCount
		f.lastFault = now
	case now < f.until:
		v.Answer = Pending
	}
	v.Flaps = f.faults >= flapCount
	return v
}
