package service

import (
	"cmp"
	"fmt"
	"time"
)

// Thresholds configure how the results of a check become a verdict.
type Thresholds struct {
	// Fall and Rise are how many results in a row make the service Down and Up; 0 is 1. An Unknown in between neither
	// counts nor resets.
	Fall, Rise int
	// Leader: the check tests whether this node has been elected, so down means standby. An answer counts at once, and
	// a timeout after Fall times.
	Leader bool
	// Tolerance is how long timeouts must have lasted before they have any effect.
	Tolerance time.Duration
}

// Sample is the result of one check.
type Sample struct {
	Health       Health
	TimedOut     bool
	Began, Ended time.Duration // on any monotonic clock
}

// Verdict is the state of a service after a Sample.
type Verdict struct {
	Health Health // after the thresholds. Unknown is reported at once, and does not reset the previous state.
	Last   Health // of this check alone
	// Progress is the count, such as "down 1 of 2", while the results do not suffice to change Health.
	Progress string
	// Slow is set if the last Fall checks have all timed out.
	Slow bool
	// Tolerated is set for a timeout that a stall within the tolerance can explain. Nothing may act on it.
	Tolerated bool
	// RetryAt, if not 0, is when a check can end the wait for the tolerance, which alone delays a decision.
	RetryAt time.Duration
}

// Counter turns the results of one check into verdicts. The zero value has seen none.
type Counter struct {
	verdict  Health        // Unknown until enough results have agreed
	streak   int           // results in a row that contradict the verdict
	timeouts int           // checks in a row that have timed out
	stallEnd time.Duration // the latest end of a tolerated stall that has caused the first of them
}

// Streak is a series of timeouts that has not led to a verdict yet.
type Streak struct {
	Timeouts int
	StallEnd time.Duration // checks that begin earlier are tolerated
}

// Streak returns the current one; zero if there is none.
func (c *Counter) Streak() Streak {
	isUndecided := c.verdict == Up || c.verdict == Unknown
	if c.timeouts == 0 || !isUndecided {
		return Streak{}
	}
	return Streak{Timeouts: c.timeouts, StallEnd: c.stallEnd}
}

// Resume makes a new Counter continue a streak.
func (c *Counter) Resume(s Streak) {
	*c = Counter{streak: s.Timeouts, timeouts: s.Timeouts, stallEnd: s.StallEnd}
}

// Count takes the next result.
func (c *Counter) Count(t Thresholds, s Sample) Verdict {
	if t.Leader && s.Health == Down && !s.TimedOut {
		s.Health = Standby
	}
	c.countTimeout(t, s)
	v := Verdict{Last: s.Health, Tolerated: s.TimedOut && t.Tolerance > 0 && s.Began < c.stallEnd}
	v.Slow = s.Health == Down && c.timeouts >= max(1, t.Fall) && !v.Tolerated
	need := t.needed(s.Health)
	switch s.Health {
	case Unknown:
		return v
	case c.verdict:
		c.streak = 0
	default:
		c.streak++
	}
	switch {
	case v.Tolerated && (c.streak >= need || c.verdict == Unknown):
		v.RetryAt = c.stallEnd
	case c.streak >= need && t.Leader && s.Health == Down:
		c.verdict, c.streak = Standby, 0
	case c.streak >= need:
		c.verdict, c.streak = s.Health, 0
	case c.streak > 0:
		v.Progress = fmt.Sprintf("%s %d of %d", s.Health, c.streak, need)
	}
	v.Health = c.verdict
	return v
}

// countTimeout tracks a series of timeouts. The stall may have begun just before the first check ended, so only a check
// that begins a whole tolerance later is certain to be unaffected.
func (c *Counter) countTimeout(t Thresholds, s Sample) {
	if !s.TimedOut {
		c.timeouts = 0
		return
	}
	if c.timeouts == 0 {
		c.stallEnd = s.Ended + t.Tolerance
	}
	c.timeouts++
}

// needed returns how many results in a row it takes to reach a verdict.
func (t Thresholds) needed(h Health) int {
	switch h {
	case Down:
		return cmp.Or(t.Fall, 1)
	case Standby:
		return 1
	}
	return cmp.Or(t.Rise, 1)
}
