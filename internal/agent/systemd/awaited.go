package systemd

import (
	"slices"
	"time"
)

// Only Type=oneshot states that a unit ends. Any other may be a job without a Type=, or a daemon that a timer or path
// unit delays or revives, for which a move would wait for ever.

// presumedJobTime is how long a unit that may be either runs before it counts as a daemon.
const presumedJobTime = 30 * time.Second

// awaitedJob is a scheduled job for which a planned move waits.
type awaitedJob struct {
	state
	isPresumed bool // it may be a daemon
}

// awaited returns the scheduled jobs for which a planned move waits.
func (m members) awaited(sparesJobs bool) (jobs []awaitedJob) {
	for _, s := range m.scheduled() {
		repeats := func(o state) bool { return o.recurs && slices.Contains(o.triggered, s.id) }
		switch {
		case s.kind == "oneshot":
			jobs = append(jobs, awaitedJob{state: s})
		case slices.ContainsFunc(m, repeats):
			// Nothing in such a unit suggests a daemon, and the move would kill what systemd itself lets finish.
			isStrictJob := !sparesJobs && !m.hasPart(s.id) && s.restart == "no"
			jobs = append(jobs, awaitedJob{state: s, isPresumed: !isStrictJob})
		}
	}
	return jobs
}

// isOver reports whether the job neither runs nor is queued, or has turned out to be a daemon.
func (j awaitedJob) isOver() bool {
	isDaemon := j.isPresumed && j.up() && monotonic()-j.activeSince >= presumedJobTime
	return isDaemon || j.idle() || j.sub == "exited" || j.sub == "auto-restart"
}

// triggersRepeatedly reads from the properties of a timer or path unit whether it does more than delay a start.
func triggersRepeatedly(properties map[string]any) bool {
	delays := []any{"OnActiveUSec", "OnBootUSec", "OnStartupUSec", "PathExists"}
	repeats := func(setting []any) bool { return len(setting) > 0 && !slices.Contains(delays, setting[0]) }
	return slices.ContainsFunc([]string{"TimersCalendar", "TimersMonotonic", "Paths"}, func(name string) bool {
		settings, _ := properties[name].([][]any)
		return slices.ContainsFunc(settings, repeats)
	})
}
