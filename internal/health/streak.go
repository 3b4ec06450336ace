package health

import (
	"time"

	"srr/internal/service"
)

// Streak is a series of timeouts that has not led to a verdict yet. The zero value means that there is none.
//
// Other failures are not kept. They are quickly detected again, and a program that is starting causes them, too.
type Streak struct {
	Timeouts int       `json:"timeouts"`
	StallEnd time.Time `json:"stallEnd"` // see service.Streak
}

// StreakStore keeps streaks over a restart of srrd, which would otherwise begin the detection of a hang again.
type StreakStore interface {
	Load(service string) Streak
	Save(service string, s Streak)
}

// maxRestartTime is the longest absence of srrd that a streak outlasts.
const maxRestartTime = time.Minute

// loadStreak reads the streak of the previous process.
func (j *job) loadStreak() {
	if j.cfg.Streaks != nil {
		j.saved = j.cfg.Streaks.Load(j.name)
		lasted := time.Duration(j.saved.Timeouts) * (j.cfg.Interval + j.cfg.Timeout)
		j.inherits = j.saved.Timeouts > 0 && time.Since(j.saved.StallEnd) < lasted+maxRestartTime
	}
	if j.cfg.IsStarting {
		j.endStreak()
	}
}

// resumeStreak continues that streak if the first check of this process has timed out. epoch is the origin of the counter's clock.
func (j *job) resumeStreak(epoch time.Time, first Result) {
	if j.inherits && first.TimedOut {
		stallEnd := min(j.saved.StallEnd.Sub(epoch), time.Since(epoch)+j.cfg.Tolerance) // the wall clock may have been set
		j.counter.Resume(service.Streak{Timeouts: j.saved.Timeouts, StallEnd: stallEnd})
	}
	j.inherits = false
}

// saveStreak stores the count after a result. A check that could not run, as when it is killed with srrd, leaves it as it is.
func (j *job) saveStreak(epoch time.Time, last service.Health) {
	switch counted := j.counter.Streak(); {
	case last == service.Unknown || j.cfg.IsStarting:
	case counted.Timeouts == 0:
		j.storeStreak(Streak{})
	default:
		j.storeStreak(Streak{Timeouts: counted.Timeouts, StallEnd: epoch.Add(counted.StallEnd)})
	}
}

// endStreak is called when the program stops or starts.
func (j *job) endStreak() {
	j.inherits = false
	j.storeStreak(Streak{})
}

func (j *job) storeStreak(s Streak) {
	if j.cfg.Streaks != nil && s != j.saved {
		j.cfg.Streaks.Save(j.name, s)
		j.saved = s
	}
}
