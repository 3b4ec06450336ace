package services

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"srr/internal/agent"
	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/service"
)

// TestProbeAtStartup: only a probe that is slow, of a service that cannot be adopted, is left to the regular one.
func TestProbeAtStartup(t *testing.T) {
	slow := func(ctx context.Context) (agent.Found, error) {
		<-ctx.Done()
		return agent.Found{}, ctx.Err()
	}
	broken := func(context.Context) (agent.Found, error) { return agent.Found{}, errors.New("monitor has failed") }
	for name, c := range map[string]struct {
		probe            func(context.Context) (agent.Found, error)
		started, pending bool
	}{
		"slow on a standby":   {slow, false, true},
		"slow on the holder":  {slow, true, false},
		"failed on a standby": {broken, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			host, _ := subsystemtest.New(t, &config.Config{})
			sv := New(host, Options{Processes: &process.Host{}})
			defer sv.Release(false)
			a := &probedAgent{}
			a.does(c.probe)
			sv.agents.Store(&agentSet{byName: map[string]agent.Agent{"db": a}})
			for range 50 { // the result must not depend on the order of timers
				found := sv.probeOne(t.Context(), &config.Service{Spec: service.Spec{Name: "db"}}, c.started, false)
				if found.Pending != c.pending {
					t.Fatalf("%s: %+v, want pending %t", name, found, c.pending)
				}
				if found.Assumed == c.pending {
					t.Fatalf("%s: %+v, want assumed %t", name, found, !c.pending)
				}
			}
		})
	}
}
