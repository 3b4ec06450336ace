package services

import (
	"context"
	"testing"
	"testing/synctest"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/service"
)

// blocking is an agent whose call ends when it is cancelled.
type blocking struct {
	agent.Agent
	began     chan struct{}
	cancelled bool
}

func (b *blocking) Call(ctx context.Context, _ agent.Request) service.Result {
	close(b.began)
	<-ctx.Done()
	b.cancelled = true
	return service.Result{}
}

// TestRelease: an action in progress is cancelled, unless the daemon detaches.
func TestRelease(t *testing.T) {
	for _, detach := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			host, _ := subsystemtest.New(t, &config.Config{})
			sv, b := New(host, Options{Processes: &process.Host{}}), &blocking{began: make(chan struct{})}
			sv.agents.Store(&agentSet{called: map[string]agent.Agent{"web": b}})
			sv.applied.calls = map[string]agent.Request{"web": {ID: 1, Service: "web", Primitive: service.Stop}}
			sv.runner.Set(sv.applied.calls)
			<-b.began
			sv.Release(detach)
			if b.cancelled == detach {
				t.Errorf("detach %t: cancelled %t", detach, b.cancelled)
			}
			sv.runner.Close()
		})
	}
}
