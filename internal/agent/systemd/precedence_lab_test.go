//go:build lab

package systemd

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// stalled starts a request, and keeps it from reaching systemd until resume is called. Other requests get through.
func stalled(t *testing.T, request func(context.Context) error) (resume func()) {
	t.Helper()
	ctx := &stallingContext{Context: t.Context(), reached: make(chan struct{}), resumed: make(chan struct{})}
	result := make(chan error, 1)
	go func() { result <- request(ctx) }()
	<-ctx.reached
	return func() {
		close(ctx.resumed)
		if err := <-result; err != nil {
			t.Errorf("the urgent request: %v, want no error", err)
		}
	}
}

// stallingContext blocks the request that uses it.
type stallingContext struct {
	context.Context
	reached, resumed chan struct{}
}

func (c *stallingContext) Done() <-chan struct{} {
	select {
	case c.reached <- struct{}{}:
		<-c.resumed
	case <-c.resumed:
	}
	return c.Context.Done()
}

// TestPrecedence: while a helper waits for its scope, or a probe for its response, srrd gives systemd no other work.
func TestPrecedence(t *testing.T) {
	b := newBench(t)
	b.unit("queried.service", sleeps)
	enclose := func(ctx context.Context) error {
		helper := exec.Command("sleep", "infinity")
		if err := helper.Start(); err != nil {
			return err
		}
		defer func() { _, _ = helper.Process.Kill(), helper.Wait() }()
		return b.bus.Enclose(ctx, helper.Process.Pid, fmt.Sprintf("helper-%d.scope", helper.Process.Pid), "a helper")
	}
	probe := func(ctx context.Context) error {
		_, err := b.agent("queried.service").Probe(ctx)
		return err
	}
	preflight := func(ctx context.Context) error {
		return (&prerequisites{bus: b.bus, unit: "queried.service"}).validate(ctx)
	}
	files := func(ctx context.Context) error {
		_, err := b.agent("queried.service").Files(ctx)
		return err
	}
	reload := func(ctx context.Context) error {
		c := Conditions{t.TempDir()}
		if err := os.WriteFile(filepath.Join(c.dir, reloadMark), nil, 0o600); err != nil {
			return err
		}
		return c.Reload(ctx, func() (*Bus, error) { return b.bus, nil })
	}
	for name, c := range map[string]struct{ urgent, other func(context.Context) error }{
		"scope, preflight": {enclose, preflight},
		"scope, files":     {enclose, files},
		"scope, reload":    {enclose, reload},
		"probe, files":     {probe, files},
		"probe, reload":    {probe, reload},
	} {
		t.Run(name, func(t *testing.T) {
			resume := stalled(t, c.urgent)
			result := make(chan error, 1)
			go func() { result <- c.other(t.Context()) }()
			time.Sleep(500 * time.Millisecond)
			if len(result) > 0 {
				t.Error("the other request has finished, want it to wait")
			}
			resume()
			if err := <-result; err != nil {
				t.Errorf("the other request: %v, want no error", err)
			}
		})
	}
}
