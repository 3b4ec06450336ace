package checking

import (
	"context"
	"fmt"
	"hash/fnv"
	"sync"
	"time"

	"srr/internal/service"
)

// Config is how one service is checked.
type Config struct {
	Check    Check // a pointer; another pointer is another check
	Interval time.Duration
	Timeout  time.Duration // of one check
	// Fall and Rise are how many results in a row make the service Down and
	// Up; 0 is 1. An Unknown in between neither counts nor resets.
	Fall, Rise int
	// Leader: the check tests whether this node has been elected, so down means standby. An answer counts at once, and
	// a timeout after Fall times.
	Leader bool
}

// Report is the state of a service after one check.
type Report struct {
	Service string
	// Health after counting: Down only after Fall results, Up after Rise.
	// Unknown is reported at once, and does not reset the previous state.
	Health service.Health
	Last   Result // of this check alone
	Text   string // for the operator: Last.Text, with the count if it does not yet decide
	At     time.Time
	Took   time.Duration
}

// Scheduler runs the checks of all services, each on its own timer: a hung check delays no other, and at most one is in
// flight per service.
type Scheduler struct {
	seed uint64
	sink func(Report)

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

	verdict service.Health // Up or Down once enough results agreed
	streak  int            // how many in a row contradict the verdict
}

// NewScheduler returns a scheduler. seed gives different daemons different phases. sink receives every report; it is
// called from several goroutines, in order for each service, and must not call Close.
func NewScheduler(seed uint64, sink func(Report)) *Scheduler {
	return &Scheduler{seed: seed, sink: sink, jobs: make(map[string]*job)}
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
	ctx, cancel := context.WithTimeout(context.Background(), j.cfg.Timeout)
	j.cancel, j.dropped, j.again = cancel, false, false
	check := j.cfg.Check
	s.wg.Add(1)
	s.mu.Unlock()
	defer s.wg.Done()

	at := time.Now()
	last := check.Check(ctx)
	answered := ctx.Err() == nil
	cancel()

	s.mu.Lock()
	if j.cfg.Leader && answered && last.Health == service.Down {
		last.Health = service.Standby
	}
	dropped := j.dropped
	report := Report{Service: j.name, Last: last, At: at, Took: time.Since(at)}
	if !dropped {
		report.Health, report.Text = j.count(last)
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
	if j.again {
		j.timer.Reset(0)
	} else {
		j.timer.Reset(max(j.next(time.Now()), j.rest(report.Took)))
	}
}

// rest returns the minimum pause after a check. With intervals below a second, as before the announcement, it leaves
// most of the time to other work.
func (j *job) rest(took time.Duration) time.Duration {
	if j.cfg.Interval >= time.Second {
		return 0
	}
	return min(restTimes*took, time.Second)
}

// count turns one result into a verdict.
func (j *job) count(last Result) (service.Health, string) {
	switch last.Health {
	case service.Unknown:
		return service.Unknown, last.Text
	case j.verdict:
		j.streak = 0
		return j.verdict, last.Text
	}
	j.streak++
	need := max(1, j.cfg.Rise)
	switch last.Health {
	case service.Down:
		need = max(1, j.cfg.Fall)
	case service.Standby:
		need = 1
	}
	if j.streak >= need {
		j.verdict, j.streak = last.Health, 0
		if j.cfg.Leader && j.verdict == service.Down {
			j.verdict = service.Standby
		}
		return j.verdict, last.Text
	}
	return j.verdict, fmt.Sprintf("%s %d of %d: %s", last.Health, j.streak, need, last.Text)
}
