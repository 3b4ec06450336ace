// Package comparison is the subsystem that compares the files of each service between the nodes. Every server scans its own,
// sends the manifests to all others, and compares them. The results go only into the snapshot, never to the core.
package comparison

import (
	"context"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/agent"
	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/daemon/subsystem"
	"srr/internal/identity"
	"srr/internal/transport/members"
)

const (
	// reviewEvery is how soon a hung scan, or a change in the state of a node, takes effect.
	reviewEvery = 10 * time.Second
	// batchTime collects the manifests that change together.
	batchTime = time.Second
)

// Options are the dependencies of a Comparison.
type Options struct {
	Identity *identity.Store
	// Directory lists the ports of all members.
	Directory func() members.Directory
	// Agent returns the agent of a configured service.
	Agent func(service string) agent.Agent
}

// Comparison is the subsystem.
type Comparison struct {
	subsystem.Base
	host subsystem.Host
	opt  Options

	scanners     atomic.Pointer[scanners] // the loop replaces them
	reconfigured signal
	changed      signal // a manifest or a report is new
	reports      reports
	outgoing     atomic.Pointer[outgoing] // nil: this node never had anything to compare
	view         atomic.Pointer[[]api.Drift]
}

// signal wakes a goroutine. It has the capacity 1.
type signal chan struct{}

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// New returns the subsystem.
func New(host subsystem.Host, opt Options) *Comparison {
	cp := &Comparison{host: host, opt: opt, reconfigured: make(signal, 1), changed: make(signal, 1)}
	cp.reports.byNode = map[string]*received{}
	cp.scanners.Store(&scanners{})
	cp.view.Store(new([]api.Drift))
	return cp
}

// View returns the results for a snapshot.
func (cp *Comparison) View() []api.Drift { return *cp.view.Load() }

// Run implements subsystem.Subsystem.
func (cp *Comparison) Run(ctx context.Context) {
	go cp.scanRegularly(ctx)
	startSending := sync.OnceFunc(func() { go cp.send(ctx) })
	var services trackers
	var review <-chan time.Time // nil until any node has something to compare
	for {
		select {
		case <-ctx.Done():
			return
		case <-review:
		case <-cp.changed:
			clock.Pause(ctx, batchTime)
		}
		review = clock.Next(reviewEvery)
		s := cp.host.Snapshot()
		if s == nil {
			continue
		}
		if cp.prepareReport(s) {
			startSending()
		}
		now := cp.host.SinceBoot()
		services = services.observe(now, s, cp.reports.current(now, s))
		if view := services.view(); !reflect.DeepEqual(view, cp.View()) {
			cp.view.Store(&view)
			cp.host.Do(cp.host.Changed)
		}
	}
}
