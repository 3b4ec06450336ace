// Package preflight verifies periodically, and without side effects, that each service could be started
// on this node. The results are published as medium.Evidence.
package preflight

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"srr/internal/agent"
	"srr/internal/alarm"
	"srr/internal/base/clock"
	"srr/internal/medium"
	"srr/internal/node"
)

const (
	// Every is the interval at which a source is validated while all its needs are met.
	Every = alarm.PreflightEvery
	// Retry is the interval otherwise. It is longer, up to Every, if validation would take more than one part in
	// retryShare of the time.
	Retry      = 3 * time.Second
	retryShare = 20
	// Timeout is the time after which a validation is overdue.
	Timeout = 10 * time.Second
	// minGap separates two validations of a source, however many services request one.
	minGap = time.Second
)

// Runner validates the needs of all services. Each source has a timer and at most one goroutine, so one that hangs
// delays no other and is not validated again until it returns.
type Runner struct {
	log     *slog.Logger
	ctx     context.Context
	cancel  context.CancelFunc
	changed chan struct{}

	mu      sync.Mutex
	needs   map[string][]agent.Need // by service
	sources map[string]*source
	logged  map[string]result // by service; only those that have not passed
}

// source is the state of one agent.Need.Source.
type source struct {
	name      string
	validate  func(context.Context, []string) []error
	items     []string // sorted; none: no service needs it any more
	results   map[string]result
	requested map[string]bool // the items to validate ahead of schedule

	timer   *time.Timer
	began   time.Time // of the last validation
	running bool
	due     time.Time // of the next validation of all items
}

// New returns a runner without services.
func New(log *slog.Logger) *Runner {
	ctx, cancel := context.WithCancel(context.Background())
	return &Runner{
		log: log, ctx: ctx, cancel: cancel, changed: make(chan struct{}, 1),
		sources: map[string]*source{}, logged: map[string]result{},
	}
}

// Close cancels the validations. It does not wait for them, since one may never return.
func (r *Runner) Close() error {
	r.cancel()
	r.Set(nil)
	return nil
}

// Set replaces the needs of all services, and schedules their validation. Earlier results stand meanwhile.
func (r *Runner) Set(needs map[string][]agent.Need) { r.Update(needs, nil) }

// Update is Set, but the needs of the unchanged services keep their schedule.
func (r *Runner) Update(needs map[string][]agent.Need, unchanged map[string]bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.needs = needs
	for _, s := range r.sources {
		s.items = nil
	}
	for service, list := range needs {
		for _, n := range list {
			s := r.sources[n.Source]
			if s == nil {
				s = &source{name: n.Source, validate: n.Validate, results: map[string]result{}, requested: map[string]bool{}}
				r.sources[n.Source] = s
			}
			s.items = append(s.items, n.Item)
			if _, known := s.results[n.Item]; !known || !unchanged[service] {
				s.requested[n.Item] = true
			}
			if keepsDiscoveredPaths := unchanged[service] && n.Except != nil; !keepsDiscoveredPaths {
				s.validate = n.Validate
			}
		}
	}
	for _, s := range r.sources {
		slices.Sort(s.items)
		s.items = slices.Compact(s.items)
		maps.DeleteFunc(s.results, func(item string, _ result) bool { return !s.has(item) })
		maps.DeleteFunc(s.requested, func(item string, _ bool) bool { return !s.has(item) })
		if s.running && time.Since(s.began) >= Timeout {
			r.markOverdue(s) // also the new items
		}
		r.schedule(s)
	}
	maps.DeleteFunc(r.logged, func(name string, _ result) bool { _, ok := needs[name]; return !ok })
}

func (s *source) has(item string) bool {
	_, found := slices.BinarySearch(s.items, item)
	return found
}

// Repeat validates the needs of a service ahead of schedule.
func (r *Runner) Repeat(service string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.needs[service] {
		s := r.sources[n.Source]
		s.requested[n.Item] = true
		r.schedule(s)
	}
}

// schedule sets the time of the next validation of an idle source, or drops a source that no service needs.
func (r *Runner) schedule(s *source) {
	if s.running {
		return
	}
	if s.timer != nil {
		s.timer.Stop()
	}
	if len(s.items) == 0 {
		delete(r.sources, s.name)
		return
	}
	at := s.due
	if len(s.requested) > 0 {
		at = s.began.Add(minGap)
	}
	s.timer = time.AfterFunc(time.Until(at), func() { r.run(s) })
}

// dueItems returns the items to validate now.
func (s *source) dueItems() []string {
	if time.Now().Before(s.due) {
		return slices.Sorted(maps.Keys(s.requested))
	}
	return s.items
}

// run validates a source once.
func (r *Runner) run(s *source) {
	r.mu.Lock()
	validate := s.validate
	items := s.dueItems()
	if s.running || len(items) == 0 { // the timer had fired before it was stopped
		r.mu.Unlock()
		return
	}
	isComplete := len(items) == len(s.items)
	clear(s.requested)
	began := time.Now()
	s.running, s.began = true, began
	r.mu.Unlock()

	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	overdue := time.AfterFunc(Timeout, func() { r.expire(s, began); cancel() })
	errs := validate(ctx, items)
	overdue.Stop()

	r.mu.Lock()
	defer r.mu.Unlock()
	for i, item := range items {
		res := resultOf(errs[i])
		if errs[i] != nil && ctx.Err() != nil { // the error may be due to the cancellation
			res = timedOut(s.name)
		}
		r.record(s, item, res)
	}
	next := clock.Until(Every) // together with all other sources, and with the report
	for _, res := range s.results {
		if res != passed {
			next = min(max(Retry, retryShare*time.Since(began)), Every)
		}
	}
	if due := time.Now().Add(next); isComplete || due.Before(s.due) {
		s.due = due
	}
	s.running = false
	r.schedule(s)
}

// expire marks a source as overdue if the validation that started at began has not returned.
func (r *Runner) expire(s *source, began time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.running && s.began.Equal(began) {
		r.markOverdue(s)
	}
}

func (r *Runner) markOverdue(s *source) {
	for _, item := range s.items {
		r.record(s, item, timedOut(s.name))
	}
}

func (r *Runner) record(s *source, item string, res result) {
	if !s.has(item) || s.results[item] == res {
		return
	}
	s.results[item] = res
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// Changed receives when a validation may have changed Levels.
func (r *Runner) Changed() <-chan struct{} { return r.changed }

// Await waits until every need has a result, for limit at most. It consumes Changed.
func (r *Runner) Await(limit time.Duration) {
	over := time.After(limit)
	for r.pending() {
		select {
		case <-r.changed:
		case <-over:
			return
		}
	}
}

func (r *Runner) pending() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sources {
		if len(s.results) < len(s.items) {
			return true
		}
	}
	return false
}

// Levels returns a node.Preflight for each service, and logs those that have changed.
func (r *Runner) Levels() []node.Input {
	r.mu.Lock()
	defer r.mu.Unlock()
	levels := make([]node.Input, 0, len(r.needs))
	for _, name := range slices.Sorted(maps.Keys(r.needs)) {
		worst := passed
		for _, n := range r.needs[name] {
			res, known := r.sources[n.Source].results[n.Item]
			if !known {
				res.level = medium.PreflightPending
			}
			worst = worse(worst, res)
		}
		r.logChange(name, worst)
		levels = append(levels, node.Preflight{Service: name, Result: worst.level, Fault: shorten(worst.fault)})
	}
	return levels
}

func (r *Runner) logChange(service string, now result) {
	was, faulty := r.logged[service]
	switch {
	case now.level == medium.PreflightPending, now == was, now == passed && !faulty:
	case now == passed:
		delete(r.logged, service)
		r.log.Info("preflight passes again", "service", service)
	case now.level == medium.PreflightFailed:
		r.logged[service] = now
		r.log.Warn("preflight failed", "service", service, "why", now.fault)
	default:
		r.logged[service] = now
		r.log.Warn("preflight is overdue", "service", service, "why", now.fault)
	}
}
