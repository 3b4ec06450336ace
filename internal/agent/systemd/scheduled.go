package systemd

import (
	"context"
	"path"
	"slices"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"

	"srr/internal/service"
)

// isScheduler reports whether the unit is of a kind that starts scheduled jobs.
func isScheduler(unit string) bool { return path.Ext(unit) == ".timer" || path.Ext(unit) == ".path" }

// scheduled returns the members that only a timer or path unit starts, and that may end by themselves.
func (m members) scheduled() (jobs members) {
	program := m.program().names()
	for _, s := range m {
		schedules := func(o state) bool { return isScheduler(o.id) && slices.Contains(o.triggered, s.id) }
		ends := slices.Contains([]string{"oneshot", "simple", "exec", "idle"}, s.kind) && s.restart != "always"
		isDelayedDaemon := s.kind != "oneshot" && s.restart != "no" && m.hasPart(s.id)
		if ends && !isDelayedDaemon && slices.ContainsFunc(m, schedules) && !slices.Contains(program, s.id) {
			jobs = append(jobs, s)
		}
	}
	return jobs
}

// hasPart reports whether systemd stops a unit with some member.
func (m members) hasPart(unit string) bool {
	return slices.ContainsFunc(m, func(s state) bool { return slices.Contains(s.parts, unit) })
}

// isLooseJob reports whether a unit is a scheduled job that systemd would not stop with any member.
func (m members) isLooseJob(unit string) bool {
	return !m.hasPart(unit) && slices.Contains(m.scheduled().names(), unit)
}

func (a *Agent) sparesJobs() bool { return a.SparesJobs != nil && a.SparesJobs() && !a.endsJobs.Load() }

// withoutLooseJobs leaves out the loose jobs and their parts, other than the given units. Without a lease to give up,
// a failover or a restart need neither end such a job nor wait for it.
func (m members) withoutLooseJobs(units []string) members {
	if len(m.scheduled()) == 0 {
		return m
	}
	return m.reachable(func(s state) []string {
		return slices.Concat(s.parts, slices.DeleteFunc(slices.Clone(s.triggered), m.isLooseJob))
	}, units...)
}

// withJobs adds the jobs that Agent.members has left out.
func (a *Agent) withJobs(ctx context.Context, m members) (members, error) {
	if !a.sparesJobs() || !slices.ContainsFunc(m.names(), isScheduler) {
		return m, nil
	}
	return a.bus.members(ctx, a.unit)
}

// finishJobs stops the timers, and waits for the jobs that they have started.
func (a *Agent) finishJobs(ctx context.Context, timeout time.Duration) {
	a.mu.Lock()
	hasScheduler := slices.ContainsFunc(a.known, isScheduler)
	a.mu.Unlock()
	if timeout == 0 || !hasScheduler {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	m, err := a.bus.members(ctx, a.unit)
	if err != nil {
		return // the stop reports it
	}
	for _, s := range m {
		if isScheduler(s.id) {
			_ = a.bus.query(ctx, func(conn *sd.Conn) error { // this mode spares a job with PartOf=
				_, err := conn.StopUnitContext(ctx, s.id, "ignore-dependencies", nil)
				return err
			})
		}
	}
	for _, job := range m.awaited(a.sparesJobs()) {
		a.awaitAll(ctx, members{job.state}, func(s state) bool {
			job.state = s
			return job.isOver()
		})
	}
}

// jobWatch reports the scheduled jobs of a service.
type jobWatch struct {
	report      func(service.Job)
	hasReported bool
	job         service.Job
	last        state // the job that runs
	pauses      bool  // the last observation was the first without that job
}

// observe reports a change. It asks for another observation when a job has ended, since an overdue one follows at once,
// and while a presumed job runs, since no signal marks the end of its time.
func (w *jobWatch) observe(jobs []awaitedJob) (again bool) {
	if w == nil || w.report == nil {
		return false
	}
	before := w.job
	running := slices.DeleteFunc(slices.Clone(jobs), awaitedJob.isOver)
	w.pauses = len(running) == 0 && before != service.NoJob && !w.pauses
	repeats := false
	switch {
	case w.pauses:
	case len(running) == 0:
		w.job = service.NoJob
		w.last = state{}
	case running[0].down(): // it is queued, and still has its former invocation
		w.job = max(before, service.JobRuns)
	case len(running) > 1 || w.last.id != running[0].id:
		w.job = service.JobRuns
		w.last = running[0].state
	case w.last.invocation != running[0].invocation:
		w.job = service.JobRunsAgain
		w.last = running[0].state
		repeats = true
	}
	isFirst := !w.hasReported && len(jobs) > 0
	if w.job != before || isFirst || repeats {
		w.hasReported = true
		w.report(w.job)
	}
	return w.pauses || slices.ContainsFunc(running, func(j awaitedJob) bool { return j.isPresumed })
}
