package enforcer

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"srr/internal/lease"
)

// This file is pure: what is due, and when to look again.

// Unit is what the fence knows of a strict service, or of a group of them.
type Unit struct {
	Name string
	// At are the deadlines of its lease, on CLOCK_BOOTTIME. Zero: it has none here, and
	// nothing is ended. Who stops it, in order, moves Stop to Kill: the rest stays with the fence.
	At lease.Deadlines
	// Addresses are withdrawn from lo, and their local routes removed, as routing/address has
	// made them.
	Addresses []netip.Addr
	// Groups are directories of control groups (cgroup.Group.Dir), Systemd are units of
	// systemd. Neither need be there yet; each is killed with all that is below it.
	Groups  []string
	Systemd []string
	// Text is srrd's own, some kB at most. It reads it back after a restart.
	Text string
	// Done is how far the fence has gone, for srrd to read.
	Done Step
}

// Step is how far the end of a unit has come.
type Step uint8

// The steps, in their order.
const (
	Nothing Step = iota
	Stopped      // its addresses are withdrawn, and systemd was asked to stop its units
	Killed       // what is in its control groups is killed, again and again
)

const (
	// patience is how much later than srrd the fence stops a unit: one that is alive does it
	// better, in the order of the services.
	patience = 200 * time.Millisecond
	// settled is how long after the end of its lease nothing of a unit may have been seen, for
	// the fence to call it over.
	settled = 10 * time.Second
	// never is when nothing is due.
	never = time.Duration(math.MaxInt64)
)

// step is what the deadlines ask for at a time.
func step(at lease.Deadlines, now time.Duration) Step {
	switch {
	case at.Kill == 0:
		return Nothing
	case now >= at.Kill:
		return Killed
	case now >= at.Stop+patience:
		return Stopped
	}
	return Nothing
}

// next is when they ask for more.
func next(at lease.Deadlines, now time.Duration) time.Duration {
	switch {
	case at.Kill == 0 || now >= at.Kill:
		return never
	case now >= at.Stop+patience:
		return at.Kill
	}
	return min(at.Stop+patience, at.Kill)
}

// guarded is a unit under the eyes of the fence.
type guarded struct {
	Unit
	// deadlines are those of now: srrd may move them at any time, so they are read again right
	// before each act.
	deadlines func() lease.Deadlines
	course
}

// course is what has become of a unit since it was to be killed.
type course struct {
	seen   time.Duration // when something of it was there last, or its time began
	asked  time.Duration // when systemd was asked last to stop it
	killed bool          // something was there
	rounds int           // how often in a row
}

// owes reports whether a step is due at a time.
func (g *guarded) owes(s Step, now time.Duration) bool { return step(g.deadlines(), now) >= s }

// over reports whether the unit needs no fence any more.
func (g *guarded) over(now time.Duration) bool {
	at := g.deadlines()
	return at.Kill == 0 || g.Done == Killed && now >= max(at.End, g.seen)+settled
}

// list is everything that is guarded.
type list []*guarded

// look brings each unit to the step that is due. It returns those that are to be stopped now,
// and when to look again. A unit whose deadlines were moved goes back: nothing more is done
// to it.
func (l list) look(now time.Duration) (stopped []*guarded, again time.Duration) {
	again = never
	for _, g := range l {
		at := g.deadlines()
		due := step(at, now)
		if due > Nothing && g.Done == Nothing { // also if it is late, and has to be killed at once
			stopped = append(stopped, g)
		}
		if due == Killed && g.Done < Killed {
			g.course = course{seen: now, asked: now}
		}
		g.Done = due
		again = min(again, next(at, now))
	}
	return stopped, again
}

// over reports whether nothing needs a fence any more.
func (l list) over(now time.Duration) bool {
	return !slices.ContainsFunc(l, func(g *guarded) bool { return !g.over(now) })
}

const (
	// soon is the pause before it is looked whether something is left, or has come back.
	soon = 50 * time.Millisecond
	// later is the same for what has been quiet for a while.
	later = time.Second
)

// pause is how long nothing more is killed after a round that has taken so long: the fence comes
// before everybody else, and may use a twentieth of a processor.
func (g *guarded) pause(now, took time.Duration) time.Duration {
	if now >= g.seen+settled {
		return max(later, 20*took)
	}
	return max(soon, 20*took)
}
