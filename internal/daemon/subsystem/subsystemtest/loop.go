// Package subsystemtest hosts one subsystem in a test, with a real core and without a daemon.
package subsystemtest

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/journal"
	"srr/internal/node"
	"srr/internal/platform"
)

// Loop is a subsystem.Loop in which a mutex takes the place of the goroutine.
type Loop struct {
	Node   *node.Node
	Events []journal.Event

	mu       sync.Mutex
	config   atomic.Pointer[subsystem.Config]
	snapshot atomic.Pointer[api.Snapshot]
}

// New returns a host whose core has the services of c.
func New(t testing.TB, c *config.Config) (subsystem.Host, *Loop) {
	l := &Loop{Node: node.New(now(), node.Options{Cluster: "c", Name: "n1", RouterID: 1, Services: subsystem.Specs(c)})}
	l.SetConfig(c)
	return subsystem.Host{Loop: l, Platform: platform.Linux(), Log: slog.New(slog.NewTextHandler(t.Output(), nil))}, l
}

func now() node.Now { return node.Now{Boot: clock.SinceBoot(), Wall: time.Now()} }

// SetConfig replaces the configuration, but not that of the core.
func (l *Loop) SetConfig(c *config.Config) { l.config.Store(subsystem.Index(c)) }

// SetSnapshot replaces the snapshot.
func (l *Loop) SetSnapshot(s *api.Snapshot) { l.snapshot.Store(s) }

// Config implements subsystem.Loop.
func (l *Loop) Config() *subsystem.Config { return l.config.Load() }

// Snapshot implements subsystem.Loop.
func (l *Loop) Snapshot() *api.Snapshot { return l.snapshot.Load() }

// Send implements subsystem.Loop.
func (l *Loop) Send(in node.Input) {
	_ = l.InLoop(context.Background(), func() { l.Node.Step(now(), in) })
}

// InLoop implements subsystem.Loop.
func (l *Loop) InLoop(ctx context.Context, f func()) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	f()
	return nil
}

// Core implements subsystem.Loop.
func (l *Loop) Core() *node.Node { return l.Node }

// Record implements subsystem.Loop.
func (l *Loop) Record(e journal.Event) { l.Events = append(l.Events, e) }

// Changed implements subsystem.Loop.
func (*Loop) Changed() {}

// AlarmsChanged implements subsystem.Loop.
func (*Loop) AlarmsChanged() {}

// Publish implements subsystem.Loop.
func (*Loop) Publish() {}
