package services

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/agent"
	"srr/internal/node"
)

// probedAgent is an agent whose probe the test scripts.
type probedAgent struct {
	agent.Agent
	calls  atomic.Int32
	answer atomic.Pointer[func(context.Context) (agent.Found, error)]
}

func (a *probedAgent) Probe(ctx context.Context) (agent.Found, error) {
	a.calls.Add(1)
	return (*a.answer.Load())(ctx)
}

func (a *probedAgent) does(f func(context.Context) (agent.Found, error)) { a.answer.Store(&f) }

func (a *probedAgent) finds(f agent.Found, err error) {
	a.does(func(context.Context) (agent.Found, error) { return f, err })
}

// probeBench runs probes in the virtual time of synctest.
type probeBench struct {
	*testing.T
	*probes
	mu       sync.Mutex
	findings []node.Probed
}

func withProbes(t *testing.T, a agent.Agent, test func(*probeBench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &probeBench{T: t}
		b.probes = newProbes(func(string) agent.Agent { return a }, func(in node.Input) {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.findings = append(b.findings, in.(node.Probed))
		}, 0)
		go b.run(t.Context())
		defer b.close()
		test(b)
	})
}

func (b *probeBench) want(id uint64, first bool) {
	b.set(map[string]node.ProbeWant{"db": {ID: id, First: first}}, nil)
}

// expect waits, and returns the findings that were reported meanwhile.
func (b *probeBench) expect(wait time.Duration, want ...node.Finding) []node.Probed {
	b.Helper()
	time.Sleep(wait)
	synctest.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	got := b.findings
	b.findings = nil
	if len(got) != len(want) {
		b.Fatalf("got %+v, want the findings %v", got, want)
	}
	for i := range got {
		if got[i].Finding != want[i] {
			b.Fatalf("got %+v, want the findings %v", got, want)
		}
	}
	return got
}

func TestProbesReportChanges(t *testing.T) {
	a := &probedAgent{}
	withProbes(t, a, func(b *probeBench) {
		a.finds(agent.Found{Unusable: true}, nil)
		b.want(1, true)
		b.expect(0, node.NotRunning)
		b.expect(31*time.Second, node.ProbeFailed)
		a.finds(agent.Found{Running: true}, nil)
		b.expect(30*time.Second, node.Running)
		b.expect(time.Minute)
		a.finds(agent.Found{}, nil)
		b.expect(strayRetry+time.Second, node.NotRunning)
		a.finds(agent.Found{Running: true}, errors.New("monitor says OCF_ERR_GENERIC"))
		b.expect(30*time.Second, node.ProbeFailed)

		a.finds(agent.Found{}, nil)
		before := a.calls.Load()
		b.want(2, false)
		b.expect(0)
		if a.calls.Load() != before {
			b.Error("a periodic probe ran at once")
		}
		b.expect(time.Minute)
		if a.calls.Load() != before+2 {
			b.Errorf("%d probes in a minute", a.calls.Load()-before)
		}
	})
}

func TestProbeIsCancelledByStart(t *testing.T) {
	a := &probedAgent{}
	withProbes(t, a, func(b *probeBench) {
		var cancelled atomic.Int32
		a.does(func(ctx context.Context) (agent.Found, error) {
			<-ctx.Done()
			cancelled.Add(1)
			return agent.Found{}, ctx.Err()
		})
		b.want(1, true)
		b.expect(time.Second)
		b.want(2, true)
		b.expect(time.Second)
		b.set(nil, nil)
		b.expect(0)
		if cancelled.Load() != 2 {
			b.Errorf("%d of 2 probes were cancelled", cancelled.Load())
		}
		b.expect(time.Minute)
	})
}

// slowAgent declares a timeout above the default.
type slowAgent struct{ *probedAgent }

func (slowAgent) ProbeTimeout() time.Duration { return time.Minute }

func TestHungProbesDoNotAccumulate(t *testing.T) {
	a := &probedAgent{}
	withProbes(t, slowAgent{a}, func(b *probeBench) {
		unblock := make(chan struct{})
		a.does(func(context.Context) (agent.Found, error) {
			<-unblock
			return agent.Found{}, nil
		})
		b.want(1, true)
		b.expect(time.Minute)
		b.expect(probeMargin+time.Second, node.ProbeFailed)
		b.expect(10 * time.Minute)
		b.want(2, true)
		got := b.expect(2*time.Minute, node.ProbeFailed)
		if a.calls.Load() != 1 || !strings.Contains(got[0].Text, "still blocked") {
			b.Errorf("%d calls, %+v", a.calls.Load(), got)
		}
		close(unblock)
		b.expect(time.Minute, node.NotRunning)
	})
}

func TestHungProbesDoNotDelayOthers(t *testing.T) {
	a := &probedAgent{}
	withProbes(t, a, func(b *probeBench) {
		a.does(func(ctx context.Context) (agent.Found, error) {
			<-ctx.Done()
			return agent.Found{}, ctx.Err()
		})
		wanted := map[string]node.ProbeWant{}
		for i := range 2 * urgentProbes {
			wanted[fmt.Sprint("s", i)] = node.ProbeWant{ID: 1, First: true}
		}
		b.set(wanted, nil)
		b.expect(0)
		if a.calls.Load() != urgentProbes {
			b.Errorf("%d probes began at once", a.calls.Load())
		}
		b.expect(slotTime)
		if a.calls.Load() != 2*urgentProbes {
			b.Errorf("%d probes have begun", a.calls.Load())
		}
	})
}

func TestExcusedServiceIsNoStray(t *testing.T) {
	a := &probedAgent{}
	withProbes(t, a, func(b *probeBench) {
		a.finds(agent.Found{Running: true}, nil)
		b.set(map[string]node.ProbeWant{"db": {ID: 1, First: true}}, map[string]bool{"db": true})
		b.expect(time.Minute, node.NotRunning)
		b.want(1, true)
		b.expect(time.Minute, node.Running)
	})
}

// screenedAgent fails its screening, or else is suspect while its probe would find it running.
type screenedAgent struct {
	*probedAgent
	suspect, fails atomic.Bool
}

func (a *screenedAgent) Screen(context.Context, time.Time) (bool, error) {
	if a.fails.Load() {
		return false, errors.New("systemd does not respond")
	}
	return a.suspect.Load(), nil
}

func TestScreeningSparesProbes(t *testing.T) {
	a := &screenedAgent{probedAgent: &probedAgent{}}
	withProbes(t, a, func(b *probeBench) {
		a.finds(agent.Found{Running: true}, nil)
		b.want(1, false)
		b.expect(time.Minute)
		a.fails.Store(true)
		b.expect(time.Minute, node.ProbeFailed)
		if a.calls.Load() != 0 {
			b.Errorf("%d probes", a.calls.Load())
		}
		a.suspect.Store(true)
		a.fails.Store(false)
		b.expect(31*time.Second, node.Running)
	})
}
