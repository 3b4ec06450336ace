package health

import (
	"context"
	"fmt"
	"hash/fnv"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/service"
)

// Config is how one service is checked.
type Config struct {
	Check    Check // a pointer; another pointer is another check
	Interval time.Duration
	Timeout  time.Duration // of one check
	Streaks  StreakStore   // nil: timeouts count only in this process
	// IsStarting means that the program may still be starting, so that its timeouts are no evidence for another process.
	IsStarting bool
	service.Thresholds
}

// Report is the state of a service after one check.
type Report struct {
	Service string
	// Health after counting: Down only after Fall results, Up after Rise.
	// Unknown is reported at once, and does not reset the previous state.
	Health service.Health
	Last   Result // of this check alone
	Text   string // for the operator: Last.Text, with the count if it does not yet decide
	// Slow and Tolerated are those of service.Verdict. A tolerated report is for display only.
	Slow, Tolerated bool
	At              time.Time
	Took            time.Duration
}

// Scheduler runs the checks of all services, each on its own timer: a hung check delays no other, and at most one is in
// flight per service.
type Scheduler struct {
	seed  uint64
	sink  func(Report)
	epoch time.Time // origin of the times that the counters get

	mu     sync.Mutex
	jobs   map[string]*job
	closed bool
	wg     sync.WaitGroup
}

// job schedules the checks of one service. It is never replaced, only removed.
type job struct {
	name  string
	cfg   Config
	timer *time.Timer
	phase time.Duration // within the interval, so that checks spread

	cancel  context.CancelFunc // of the check in flight, else nil
	dropped bool               // the result of the check in flight is to be ignored
	again   bool               // run at once after the one in flight

	counter  service.Counter
	saved    Streak // what the store has
	inherits bool   // the next check may continue it
}

// NewScheduler returns a scheduler. seed gives different daemons different phases. sink receives every report; it is
// called from several goroutines, in order for each service, and must not call Close.
func NewScheduler(seed uint64, sink func(Report)) *Scheduler {
	return &Scheduler{seed: seed, sink: sink, epoch: time.Now(), jobs: make(map[string]*job)}
}

// Set replaces the set of checked services; it is idempotent. A new service is checked at once, then at its phase in
// the interval. A changed configuration takes effect with the next check and keeps the counts. A service that is
// missing is no longer reported.
func (s *Scheduler) Set(configs map[string]Config) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	for name, j := range s.jobs {
		if _, ok := configs[name]; !ok {
			j.endStreak()
			s.remove(j)
		}
	}
	for name, cfg := range configs {
		j := s.jobs[name]
		if j == nil {
			s.add(name, cfg)
			continue
		}
		if j.cfg.Check != cfg.Check && j.cancel != nil {
			j.drop()
			j.again = true
		}
		rearm := j.cfg.Interval != cfg.Interval && j.cancel == nil
		j.cfg = cfg
		if cfg.IsStarting {
			j.endStreak()
		}
		if rearm {
			j.setPhase(s.seed)
			j.timer.Reset(j.next(time.Now()))
		}
	}
}

// Now checks a service at once, if it is to be checked at all; if a check is in
// flight, another follows it.
func (s *Scheduler) Now(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	j := s.jobs[name]
	switch {
	case j == nil:
	case j.cancel != nil:
		j.again = true
	default:
		j.timer.Reset(0)
	}
}

// Close ends all checks and waits for them.
func (s *Scheduler) Close() {
	s.mu.Lock()
	s.closed = true
	for _, j := range s.jobs {
		s.remove(j)
	}
	s.mu.Unlock()
	s.wg.Wait()
}

func (s *Scheduler) add(name string, cfg Config) {
	j := &job{name: name, cfg: cfg}
	j.setPhase(s.seed)
	j.loadStreak()
	s.jobs[name] = j
	j.timer = time.AfterFunc(0, func() { s.run(j) })
}

func (s *Scheduler) remove(j *job) {
	delete(s.jobs, j.name)
	j.timer.Stop()
	j.again = false
	j.drop()
}

// drop cancels the check in flight and discards its result.
func (j *job) drop() {
	if j.cancel != nil {
		j.cancel()
		j.dropped = true
	}
}

// restTimes is the ratio of the pause after a check to its duration; see rest.
const restTimes = 3

// grid returns the granularity of phases. Waking the daemon costs more than a check, so several checks share a wake-up.
// A long interval has enough phases on a coarser grid, which divides a second, since other work recurs at whole
// seconds. Checks that run programs would contend on the coarsest.
func (c *Config) grid() time.Duration {
	_, program := c.Check.(*Primitive)
	switch {
	case c.Interval >= 10*time.Second && !program:
		return time.Second
	case c.Interval >= 5*time.Second:
		return 250 * time.Millisecond
	}
	return 50 * time.Millisecond
}

// setPhase derives the job's phase in the interval from its name.
func (j *job) setPhase(seed uint64) {
	h := fnv.New64a()
	fmt.Fprintf(h, "%d %s", seed, j.name)
	step := j.cfg.grid()
	j.phase = time.Duration(h.Sum64()%uint64(max(1, j.cfg.Interval/step))) * step
}

// next returns the time until the job's next slot. Slots do not drift, and those missed during a slow check are
// skipped.
func (j *job) next(now time.Time) time.Duration {
	interval := max(j.cfg.Interval, 10*time.Millisecond)
	since := time.Duration(now.UnixNano()) - j.phase
	return interval - since%interval
}

// run is called by the job's timer.
func (s *Scheduler) run(j *job) {
	s.mu.Lock()
	if s.jobs[j.name] != j || j.cancel != nil {
		s.mu.Unlock()
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	j.cancel, j.dropped, j.again = cancel, false, false
	check, timeout := j.cfg.Check, j.cfg.Timeout
	s.wg.Add(1)
	s.mu.Unlock()
	defer s.wg.Done()

	report := measure(ctx, check, timeout)
	cancel()

	s.mu.Lock()
	dropped := j.dropped
	var retryAt time.Duration
	if !dropped {
		j.resumeStreak(s.epoch, report.Last)
		retryAt = j.count(&report, report.At.Sub(s.epoch))
		j.saveStreak(s.epoch, report.Last.Health)
	}
	s.mu.Unlock()
	if !dropped {
		s.sink(report)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	j.cancel = nil
	if s.jobs[j.name] != j {
		return
	}
	wait := max(j.next(time.Now()), j.rest(report.Took))
	switch {
	case j.again:
		wait = 0
	case retryAt != 0:
		wait = j.waitForRetry(wait, retryAt-time.Since(s.epoch))
	}
	j.timer.Reset(wait)
}

// waitForRetry returns the pause before the next check, if the one that decides is due in untilRetry. A regular check that
// could still be running then is skipped, unless clients wait for its success: in a start, or of a leader.
func (j *job) waitForRetry(regular, untilRetry time.Duration) time.Duration {
	isAwaited := j.cfg.IsStarting || j.cfg.Leader
	if !isAwaited && regular+j.cfg.Timeout > untilRetry {
		return untilRetry
	}
	return min(regular, untilRetry)
}

const (
	// harmfulStall is the length of a stall that may have failed a check, however long its timeout: a command may have
	// shorter ones of its own.
	harmfulStall = 500 * time.Millisecond
	// maxRepeats bounds the repetitions of a check on a host that stalls all the time.
	maxRepeats = 3
)

// measure runs a check. A failure says nothing about the service if this process was stalled meanwhile, so the check is
// then repeated.
func measure(ctx context.Context, check Check, timeout time.Duration) Report {
	for repeats := 0; ; repeats++ {
		r, stalled := attempt(ctx, check, timeout)
		if r.Last.Health == service.Up || stalled <= min(timeout/4, harmfulStall) || repeats == maxRepeats || ctx.Err() != nil {
			return r
		}
	}
}

// attempt runs a check once, and also returns for how long this process was stalled meanwhile.
func attempt(ctx context.Context, check Check, timeout time.Duration) (Report, time.Duration) {
	stalls := clock.WatchStalls()
	defer stalls.Stop()
	at := time.Now()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	last := check.Check(ctx)
	last.TimedOut = last.Health != service.Up && (last.TimedOut || ctx.Err() != nil)
	return Report{Last: last, At: at, Took: time.Since(at)}, stalls.Lost()
}

// rest returns the minimum pause after a check. With intervals below a second, as before the announcement, it leaves
// most of the time to other work.
func (j *job) rest(took time.Duration) time.Duration {
	if j.cfg.Interval >= time.Second {
		return 0
	}
	return min(restTimes*took, time.Second)
}

// count completes a report with the verdict. It returns service.Verdict.RetryAt, on the clock of began.
func (j *job) count(r *Report, began time.Duration) (retryAt time.Duration) {
	v := j.counter.Count(j.cfg.Thresholds, service.Sample{Health: r.Last.Health, TimedOut: r.Last.TimedOut, Began: began, Ended: began + r.Took})
	r.Service, r.Health, r.Last.Health, r.Slow, r.Tolerated = j.name, v.Health, v.Last, v.Slow, v.Tolerated
	switch {
	case v.Tolerated:
		r.Text = "within the tolerance: " + r.Last.Text
	case v.Progress != "":
		r.Text = v.Progress + ": " + r.Last.Text
	default:
		r.Text = r.Last.Text
	}
	return v.RetryAt
}
