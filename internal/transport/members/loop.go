package members

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"srr/internal/base/clock"
)

// tick is how often a Loop examines the local state; that needs no network.
const tick = time.Second

// Job is an exchange that keeps some state of the other members in step with that of this one.
type Job struct {
	// Prepare does the local work of a round, and describes it. While it returns false, no exchange begins.
	Prepare func() (Round, bool)
	// Exchange is called concurrently, but only once at a time for each target. It must limit its own duration.
	Exchange func(context.Context, Endpoint) error
	// Retry is the time from the start of a failed exchange to the next one, unless the version changes earlier.
	Retry time.Duration
	// Retention is how long an endpoint remains a target after it was last listed. Then it is forgotten, and so gets an
	// exchange when it returns.
	Retention time.Duration
	// Log gets a debug message with the text Failure when the exchanges with a target begin to fail.
	Log     *slog.Logger
	Failure string
}

// Round is the local state of a Job.
type Round struct {
	Targets Directory
	// Version identifies the state to be exchanged. Each target gets an exchange after each change.
	Version string
	// Poll is the interval at which one target after the other gets an exchange without a change; 0: never.
	Poll time.Duration
}

// Loop runs a Job. It exchanges with each target independently, so that an unreachable one delays no other.
type Loop struct {
	job    Job
	wake   chan struct{}
	repeat chan string // names of members
}

// NewLoop returns a Loop that is idle until Run.
func NewLoop(job Job) *Loop {
	return &Loop{job: job, wake: make(chan struct{}, 1), repeat: make(chan string, 32)}
}

// Wake begins the next round now, rather than within a second. It does not block.
func (l *Loop) Wake() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// Repeat asks for an exchange with a member now. It does not block, and is ignored while many others are pending.
func (l *Loop) Repeat(member string) {
	select {
	case l.repeat <- member:
	default:
	}
}

// result is the end of an exchange.
type result struct {
	target Endpoint
	err    error
}

// Run works until ctx ends, and then waits for the running exchanges.
func (l *Loop) Run(ctx context.Context) {
	var exchanges sync.WaitGroup
	defer exchanges.Wait()
	plan := newSchedule(l.job.Retry, l.job.Retention)
	results := make(chan result)
	next := clock.Next(tick)
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-results:
			if firstFailure := plan.finish(r.target, r.err); firstFailure {
				l.job.Log.Debug(l.job.Failure, "node", r.target.Member, "err", r.err)
			}
			continue
		case member := <-l.repeat:
			plan.repeat(member)
		case <-l.wake:
		case <-next:
			next = clock.Next(tick)
		}
		round, active := l.job.Prepare()
		if !active {
			continue
		}
		for _, target := range plan.begin(time.Now(), round) {
			exchanges.Go(func() { l.exchange(ctx, target, results) })
		}
	}
}

func (l *Loop) exchange(ctx context.Context, target Endpoint, results chan<- result) {
	err := l.job.Exchange(ctx, target)
	select {
	case results <- result{target, err}:
	case <-ctx.Done():
	}
}
