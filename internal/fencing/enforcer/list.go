package enforcer

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"srr/internal/lease"
)

// This file is pure: it computes which steps are due, and when to check again.

// Unit describes a strict service, or a group of them, to the enforcer. The field names are a wire format.
type Unit struct {
	Name string
	// At has the deadlines of the lease, on CLOCK_BOOTTIME. Zero: there is no lease, and the enforcer does nothing.
	// During an orderly stop srrd moves Stop to Kill, which leaves only the kill to the enforcer.
	At lease.Deadlines
	// Addresses are withdrawn from lo, and the local routes that routing/address has made for them are removed.
	Addresses []netip.Addr
	// Groups are directories of control groups (cgroup.Group.Dir), and Systemd are names of systemd units. Neither need
	// exist yet; each is killed with its descendants, except for srrd's cleanup calls.
	Groups  []string
	Systemd []string
	// Text is opaque data of srrd, a few kB at most, which it reads back after a restart.
	Text string
	// Done is the step that the enforcer has reached.
	Done Step
}

// Step is the stage of enforcement for a unit.
type Step uint8

// The steps, in their order.
const (
	Nothing Step = iota
	Stopped      // addresses are withdrawn, and systemd was asked to stop the units
	Killed       // the processes in the control groups are killed repeatedly
)

const (
	// stopGrace is how much later than srrd the enforcer stops a unit. A live srrd does it better, in the order of the
	// services.
	stopGrace = 200 * time.Millisecond
	// settleTime is how long a unit must have had no processes, after the end of its lease, to need no more guarding.
	settleTime = 10 * time.Second
	// never means that no step is due.
	never = time.Duration(math.MaxInt64)
)

// step returns the step that is due at a time.
func step(at lease.Deadlines, now time.Duration) Step {
	switch {
	case at.Kill == 0:
		return Nothing
	case now >= at.Kill:
		return Killed
	case now >= at.Stop+stopGrace:
		return Stopped
	}
	return Nothing
}

// next returns when the next step is due.
func next(at lease.Deadlines, now time.Duration) time.Duration {
	switch {
	case at.Kill == 0 || now >= at.Kill:
		return never
	case now >= at.Stop+stopGrace:
		return at.Kill
	}
	return min(at.Stop+stopGrace, at.Kill)
}

// guarded is a unit in the enforcer's list.
type guarded struct {
	Unit
	// deadlines reads the current deadlines. srrd may move them at any time, so they are read again right before each
	// action.
	deadlines func() lease.Deadlines
	killState
}

// killState tracks a unit from its kill deadline on.
type killState struct {
	seen   time.Duration // when it last had processes, or when the kill began
	asked  time.Duration // when systemd was last asked to stop it
	killed bool          // processes were found
	rounds int           // consecutive rounds that found processes
}

// isDue reports whether a step is due at a time.
func (g *guarded) isDue(s Step, now time.Duration) bool { return step(g.deadlines(), now) >= s }

// over reports whether the unit needs no more guarding.
func (g *guarded) over(now time.Duration) bool {
	at := g.deadlines()
	return at.Kill == 0 || g.Done == Killed && now >= max(at.End, g.seen)+settleTime
}

// list has all guarded units.
type list []*guarded

// advance sets each unit to the step that is due. It returns the units to be stopped now, and when to check again. A
// unit whose deadlines were extended steps back, which ends the actions against it.
func (l list) advance(now time.Duration) (stopped []*guarded, again time.Duration) {
	again = never
	for _, g := range l {
		at := g.deadlines()
		due := step(at, now)
		if due > Nothing && g.Done == Nothing { // also if the kill is due already
			stopped = append(stopped, g)
		}
		if due == Killed && g.Done < Killed {
			g.killState = killState{seen: now, asked: now}
		}
		g.Done = due
		again = min(again, next(at, now))
	}
	return stopped, again
}

// over reports whether no unit needs guarding.
func (l list) over(now time.Duration) bool {
	return !slices.ContainsFunc(l, func(g *guarded) bool { return !g.over(now) })
}

const (
	// shortPause is the interval of checks for processes that remain or have reappeared.
	shortPause = 50 * time.Millisecond
	// longPause is that interval for a unit that has had no processes for settleTime.
	longPause = time.Second
)

// pause returns the delay after a round of kills that took the given time. The enforcer has real-time priority, so it
// limits itself to 5 % of a CPU.
func (g *guarded) pause(now, took time.Duration) time.Duration {
	if now >= g.seen+settleTime {
		return max(longPause, 20*took)
	}
	return max(shortPause, 20*took)
}
