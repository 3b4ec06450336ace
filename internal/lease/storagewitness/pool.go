package storagewitness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"srr/internal/base/subprocess"
	"srr/internal/lease"
)

// Worker performs the jobs for one device, one at a time.
type Worker interface {
	// Perform may block forever. After an error the worker is useless.
	Perform(*Job) (lease.StorageResponse, error)
	// Stop does not block. The channel is closed when the worker has ended, which hung storage may prevent.
	Stop() <-chan struct{}
}

// Starter starts a worker. It returns when ctx ends.
type Starter func(ctx context.Context, device string) (Worker, error)

const (
	// jobTimeout is when a worker is replaced. It outlasts the usual failover of a storage controller.
	jobTimeout = time.Minute
	// checkTimeout is the same for a check, for which an operator waits. It includes the start of the worker, so an
	// overloaded host gets most of the 25 s in which a server of a shared cluster must validate a change.
	checkTimeout = 20 * time.Second
	// idleTimeout is when a worker without jobs ends, and so releases a device that is no longer a witness.
	idleTimeout = 15 * time.Second
	// maxStuck is the number of workers for a device that may have outlived Stop. The second one gets a chance because the
	// path may lead to other storage by then.
	maxStuck = 2
)

var errHangs = errors.New("does not respond: check the connection to the storage, and the kernel log")

// Pool runs a worker for each device that is in use. It is safe for concurrent use.
type Pool struct {
	start Starter

	mu    sync.Mutex
	lanes map[laneKey]*lane
}

// laneKey separates checks from requests, so that neither waits for the other.
type laneKey struct {
	device string
	check  bool
}

// lane is the sequence of workers for a device.
type lane struct {
	busy chan struct{} // capacity 1; its sender owns the other fields

	worker Worker // nil: none runs
	stuck  []<-chan struct{}
	cancel func() // of the worker's planned end
}

// NewPool returns a pool without workers.
func NewPool(start Starter) *Pool { return &Pool{start: start, lanes: map[laneKey]*lane{}} }

// Perform returns within a minute, and at once when ctx ends.
func (p *Pool) Perform(ctx context.Context, c Cluster, req lease.StorageRequest) lease.StorageResponse {
	ctx, cancel := context.WithTimeout(ctx, jobTimeout)
	defer cancel()
	return p.run(ctx, &Job{StorageRequest: req, Cluster: c})
}

// Check returns why a path neither is a storage witness of the cluster nor can become one, with the remedy. It writes
// nothing, and returns within checkTimeout.
func (p *Pool) Check(ctx context.Context, c Cluster, path string) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	resp := p.run(ctx, &Job{StorageRequest: lease.StorageRequest{Device: path}, Cluster: c, Check: true})
	if resp.Fault != "" {
		return errors.New(resp.Fault)
	}
	if resp.Risk != "" {
		return Risk(resp.Risk)
	}
	return nil
}

// Risk is the error of a Check of storage that can vote, but may fail when it is needed.
type Risk string

func (r Risk) Error() string { return string(r) }

// Check is Pool.Check for the commands of the program srrd. The daemon uses Quorum.CheckStorage instead, because its
// control group may not open devices.
func Check(ctx context.Context, c Cluster, path string) error {
	return NewPool(Helpers(subprocess.Resident{Log: slog.Default()})).Check(ctx, c, path)
}

// Close stops the idle workers. The others stop when the context of their job ends.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.lanes {
		l.stopIfIdle()
	}
}

func (p *Pool) lane(job *Job) *lane {
	p.mu.Lock()
	defer p.mu.Unlock()
	key := laneKey{job.Device, job.Check}
	if p.lanes[key] == nil {
		p.lanes[key] = &lane{busy: make(chan struct{}, 1), cancel: func() {}}
	}
	return p.lanes[key]
}

func (p *Pool) run(ctx context.Context, job *Job) lease.StorageResponse {
	l := p.lane(job)
	select {
	case l.busy <- struct{}{}:
		defer func() { <-l.busy }()
	case <-ctx.Done():
		return faultResponse(job, errHangs)
	}
	l.cancel()
	resp, err := l.perform(ctx, p.start, job)
	if err != nil {
		resp = faultResponse(job, err)
	}
	if err != nil || job.Check {
		l.stop()
		return resp
	}
	idle := time.AfterFunc(idleTimeout, l.stopIfIdle)
	l.cancel = func() { idle.Stop() }
	return resp
}

func (l *lane) perform(ctx context.Context, start Starter, job *Job) (resp lease.StorageResponse, err error) {
	if l.worker == nil {
		if l.countStuck() >= maxStuck {
			return resp, errHangs
		}
		l.worker, err = start(ctx, job.Device)
		if err != nil {
			return resp, fmt.Errorf("cannot be accessed: its helper process does not start: %w", err)
		}
	}
	type result struct {
		resp lease.StorageResponse
		err  error
	}
	worker, done := l.worker, make(chan result, 1)
	go func() {
		resp, err := worker.Perform(job)
		done <- result{resp, err}
	}()
	select {
	case r := <-done:
		if r.err != nil {
			return resp, fmt.Errorf("cannot be accessed: %w", r.err)
		}
		return r.resp, nil
	case <-ctx.Done():
		return resp, errHangs
	}
}

// exitTime is how long countStuck waits for a worker that has just been stopped.
const exitTime = 100 * time.Millisecond

func (l *lane) countStuck() int {
	l.stuck = slices.DeleteFunc(l.stuck, func(ended <-chan struct{}) bool {
		select {
		case <-ended:
			return true
		case <-time.After(exitTime):
			return false
		}
	})
	return len(l.stuck)
}

func (l *lane) stop() {
	if l.worker != nil {
		l.stuck = append(l.stuck, l.worker.Stop())
		l.worker = nil
	}
}

func (l *lane) stopIfIdle() {
	select {
	case l.busy <- struct{}{}:
		l.stop()
		<-l.busy
	default:
	}
}
