package health

import (
	"time"

	"srr/internal/service"
)

// Streak is a service.Streak that another process can continue. The zero value means that there is none.
type Streak struct {
	Failures int       `json:"failures"`
	Timeouts int       `json:"timeouts"`
	StallEnd time.Time `json:"stallEnd"`
}

// StreakStore keeps streaks over a restart of srrd, which would otherwise begin the detection of a failure again. It
// must be safe for concurrent use with different services.
type StreakStore interface {
	Load(service string) Streak
	Save(service string, s Streak)
}

// resumeStreak continues the count of the previous process. epoch is the origin of the counter's clock.
func (j *job) resumeStreak(epoch time.Time) {
	if j.cfg.Streaks == nil {
		return
	}
	saved := j.cfg.Streaks.Load(j.name)
	j.saved = &saved
	tolerated := min(max(time.Until(saved.StallEnd), 0), j.cfg.Tolerance) // the wall clock may have been set
	j.counter.Resume(service.Streak{Failures: saved.Failures, Timeouts: saved.Timeouts, StallEnd: time.Since(epoch) + tolerated})
}

// saveStreak stores the count after a result. A check that could not run, as when it is killed with srrd, leaves it as it is.
func (j *job) saveStreak(epoch time.Time, last service.Health) {
	if j.cfg.Streaks == nil || last == service.Unknown {
		return
	}
	var next Streak
	if counted := j.counter.Streak(); last == service.Down && counted.Failures > 0 {
		next = Streak{Failures: counted.Failures, Timeouts: counted.Timeouts, StallEnd: epoch.Add(counted.StallEnd)}
	}
	if j.saved == nil || *j.saved != next {
		j.cfg.Streaks.Save(j.name, next)
		j.saved = &next
	}
}
