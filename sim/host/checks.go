package host

import (
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// checks runs the health checks of one daemon process. A check that would report up again has no effect and is skipped;
// it is rescheduled when a change could affect its result.
type checks struct {
	d    *daemon
	jobs map[string]*job
}

type job struct {
	want    node.CheckWant
	round   int           // invalidates checks scheduled in older rounds
	next    time.Duration // 0: none is scheduled
	said    service.Health
	hasSaid bool
	flips   int
	counter service.Counter // with fall and rise 1
}

// checkTimeout is the timeout of every check.
const checkTimeout = 3 * time.Second

// TimedOutText is the text of a check that has timed out.
const TimedOutText = "no answer in time"

func newChecks(d *daemon) *checks { return &checks{d: d, jobs: map[string]*job{}} }

// set configures the checks of a service; nil disables them.
func (c *checks) set(s *service.Spec, want *node.CheckWant) {
	j := c.jobs[s.Name]
	if want == nil {
		if j != nil {
			j.round++
			delete(c.jobs, s.Name)
		}
		return
	}
	fresh := j == nil
	if fresh {
		j = &job{}
		c.jobs[s.Name] = j
	}
	again := fresh || j.want.Now != want.Now || j.want.Every != want.Every
	now := fresh || j.want.Now != want.Now
	j.want = *want
	switch {
	case now: // the core has discarded the last result
		j.hasSaid = false
		c.plan(s, j, 0)
	case again:
		c.plan(s, j, c.interval(s, j))
	}
}

func (c *checks) interval(s *service.Spec, j *job) time.Duration {
	if j.want.Every > 0 {
		return j.want.Every
	}
	return s.CheckInterval
}

// changed notes that the result of a check may have changed. The next regular check will notice.
func (c *checks) changed(name string) {
	if j := c.jobs[name]; j != nil && j.next == 0 {
		s := c.d.host.spec(name)
		c.plan(s, j, c.d.host.env.between(0, c.interval(s, j)))
	}
}

func (c *checks) plan(s *service.Spec, j *job, after time.Duration) {
	j.round++
	round := j.round
	took := c.d.host.env.between(time.Millisecond, 20*time.Millisecond)
	if c.d.host.behaviour(s.Name, service.Check) == Slow {
		took = 2 * time.Second
	}
	j.next = c.d.host.now() + after
	c.d.after(after+took, func() {
		switch {
		case j.round != round:
		case c.d.host.timesOut(s):
			c.await(s, j)
		default:
			c.report(s, j, service.Sample{Health: c.health(s, j)})
		}
	})
}

// await lets a check run into its timeout.
func (c *checks) await(s *service.Spec, j *job) {
	round, began := j.round, c.d.host.now()
	c.d.after(checkTimeout, func() {
		switch now := c.d.host.now(); {
		case j.round != round:
		case now-began > checkTimeout+time.Second: // srrd was stalled, and repeats the check
			c.plan(s, j, 0)
		default:
			c.report(s, j, service.Sample{Health: service.Down, TimedOut: true, Began: began, Ended: now})
		}
	})
}

// timesOut reports whether a check gets no response. Without a process, the connection is refused instead.
func (h *Host) timesOut(s *service.Spec) bool {
	return h.behaviour(s.Name, service.Check) == Hangs && (h.procs[s.Name] || !s.Primitives[service.Start])
}

func (c *checks) report(s *service.Spec, j *job, sample service.Sample) {
	j.next = 0
	v := j.counter.Count(service.Thresholds{Tolerance: c.d.host.CheckTolerance()}, sample)
	if v.Tolerated {
		wait := c.interval(s, j)
		if v.RetryAt != 0 {
			wait = min(wait, max(v.RetryAt-c.d.host.now(), 0))
		}
		c.plan(s, j, wait)
		return
	}
	health, text := v.Health, "probe"
	if sample.TimedOut {
		text = TimedOutText
	}
	regular := j.want.Every > 0 || c.d.host.config.EveryCheck
	if health != service.Up || !j.hasSaid || j.said != health || regular {
		c.d.send(node.Checked{Service: s.Name, Health: health, TimedOut: sample.TimedOut, Slow: v.Slow, Text: text})
		j.said, j.hasSaid = health, true
	}
	if b := c.d.host.behaviour(s.Name, service.Check); health != service.Up || b != Works || regular {
		c.plan(s, j, c.interval(s, j))
	}
}

// health returns the current result of a check.
func (c *checks) health(s *service.Spec, j *job) service.Health {
	switch b := c.d.host.behaviour(s.Name, service.Check); {
	case b == CannotRun:
		return service.Unknown
	case b == Down || b == Fails || b == Hangs || !c.d.host.procs[s.Name] && s.Primitives[service.Start]:
		return service.Down
	case b == Flaps:
		j.flips++
		if j.flips%2 == 1 {
			return service.Down
		}
	}
	return service.Up
}

// FailsCheck reports whether a check of the service may fail now, or failed when it last ran.
func (h *Host) FailsCheck(name string) bool {
	s := h.spec(name)
	if s == nil || !s.HasCheck {
		return false
	}
	if h.daemon != nil {
		if j := h.daemon.checks.jobs[name]; j != nil && j.hasSaid && j.said != service.Up {
			return true
		}
	}
	return h.behaviour(name, service.Check) != Works
}

// Health returns the true health of a service; unknown if its check flaps or cannot run.
func (h *Host) Health(name string) service.Health {
	s := h.spec(name)
	switch b := h.behaviour(name, service.Check); {
	case s.Primitives[service.Start] && !h.Runs(name):
		return service.Down
	case !s.HasCheck:
	case b == CannotRun || b == Flaps:
		return service.Unknown
	case b == Down || b == Fails || b == Hangs:
		return service.Down
	}
	return service.Up
}

// CheckTolerance is for how long checks must time out before that counts.
func (h *Host) CheckTolerance() time.Duration { return h.env.Tolerance }

// CheckFlaps reports whether the check of a service is up and down in turn.
func (h *Host) CheckFlaps(name string) bool { return h.behaviour(name, service.Check) == Flaps }
