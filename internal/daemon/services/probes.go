package services

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/preflight"
	"srr/internal/base/clock"
	"srr/internal/node"
)

const (
	// probeTimeout bounds a probe, unless the agent's own timeout is longer.
	probeTimeout = 20 * time.Second
	// probeMargin lets an agent report its own timeout, with the cause.
	probeMargin = 3 * time.Second
	// strayRetry is the interval of probes while they find a stray, so that its alarm ends soon after it has stopped.
	strayRetry = 5 * time.Second
	// How many probes start at once: those that an activation waits for, and periodic ones.
	urgentProbes   = 32
	periodicProbes = 4
)

// errNoResponse is the error of a probe that has timed out.
var errNoResponse = errors.New("no response")

// probes runs the probes of node.Output.Probes, and reports their findings.
type probes struct {
	agents           func(service string) agent.Agent
	send             func(node.Input)
	tolerance        time.Duration
	timeout          time.Duration
	urgent, periodic slots
	turns            sync.Map // by service: a channel that is full while Agent.Probe runs

	mu     sync.Mutex
	series map[string]*probeSeries // nil: closed
}

// probeSeries is the probes of one service with one ID.
type probeSeries struct {
	service string
	id      uint64
	excused bool // see startedByOthers
	ctx     context.Context
	cancel  context.CancelFunc

	busy     bool // a probe is queued or running
	first    bool // the core waits for the next finding
	reported node.Finding
}

func newProbes(agents func(string) agent.Agent, send func(node.Input), tolerance time.Duration) *probes {
	return &probes{
		agents: agents, send: send, tolerance: tolerance, timeout: probeTimeout,
		urgent: make(slots, urgentProbes), periodic: make(slots, periodicProbes), series: map[string]*probeSeries{},
	}
}

// set cancels the probes that are no longer wanted, and starts the first probes. Excused services count as not running.
func (p *probes) set(wanted map[string]node.ProbeWant, excused map[string]bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.series == nil {
		return
	}
	for name, s := range p.series {
		if wanted[name].ID != s.id {
			s.cancel()
			delete(p.series, name)
		}
	}
	for name, w := range wanted {
		s := p.series[name]
		if s == nil {
			s = &probeSeries{service: name, id: w.ID, first: w.First}
			s.ctx, s.cancel = context.WithCancel(context.Background())
			p.series[name] = s
		}
		s.excused = excused[name]
		if s.first && !s.busy {
			s.busy = true
			go p.examine(s, p.urgent)
		}
	}
}

// close cancels all probes. It does not wait for them, since one may never return.
func (p *probes) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.series {
		s.cancel()
	}
	p.series = nil
}

// run starts the periodic probes together with the preflights, until ctx ends.
func (p *probes) run(ctx context.Context) {
	for at := range clock.Every(ctx, preflight.Every) {
		p.round(ctx, at)
	}
}

// round probes every service whose previous probe has ended.
func (p *probes) round(ctx context.Context, at time.Time) {
	screened := map[*probeSeries]agent.Screener{}
	p.mu.Lock()
	for name, s := range p.series {
		if s.busy {
			continue
		}
		s.busy = true
		if screener, ok := p.agents(name).(agent.Screener); ok {
			screened[s] = screener
		} else {
			go p.examine(s, p.periodic)
		}
	}
	p.mu.Unlock()
	if len(screened) > 0 {
		go p.screen(ctx, screened, at)
	}
}

// screen probes only the services that may have been started.
func (p *probes) screen(ctx context.Context, screened map[*probeSeries]agent.Screener, round time.Time) {
	ctx, cancel := clock.WithTimeout(ctx, p.timeout+p.tolerance)
	defer cancel()
	for s, screener := range screened {
		switch suspect, err := screener.Screen(ctx, round); {
		case err != nil && ctx.Err() != nil:
			p.report(s, agent.Found{}, fmt.Errorf("%w within %v", errNoResponse, p.timeout+p.tolerance))
		case err != nil:
			p.report(s, agent.Found{}, err)
		case suspect:
			go p.examine(s, p.periodic)
		default:
			p.report(s, agent.Found{}, nil)
		}
	}
}

// examine runs one probe of a busy series, and reports it.
func (p *probes) examine(s *probeSeries, queue slots) {
	release := queue.take(s.ctx)
	a := p.agents(s.service)
	limit := p.timeout
	if slow, ok := a.(agent.SlowProber); ok {
		limit = max(limit, slow.ProbeTimeout()+probeMargin)
	}
	found, err := p.probe(s.ctx, s.service, a, limit+p.tolerance)
	release()
	p.report(s, found, err)
}

// probe calls Agent.Probe, and returns within the limit even if that does not. A service has at most one such call, so
// those that hang do not accumulate.
func (p *probes) probe(ctx context.Context, service string, a agent.Agent, limit time.Duration) (agent.Found, error) {
	if err := ctx.Err(); err != nil {
		return agent.Found{}, err
	}
	if a == nil {
		return agent.Found{}, fmt.Errorf("no agent for service %s", service)
	}
	ctx, cancel := clock.WithTimeout(ctx, limit)
	defer cancel()
	stored, _ := p.turns.LoadOrStore(service, make(chan struct{}, 1))
	turn := stored.(chan struct{})
	select {
	case turn <- struct{}{}:
	case <-ctx.Done():
		return agent.Found{}, fmt.Errorf("%w within %v: an earlier probe is still blocked", errNoResponse, limit)
	}
	var found agent.Found
	var err error
	returned := make(chan struct{})
	go func() {
		found, err = a.Probe(ctx)
		<-turn
		close(returned)
	}()
	select {
	case <-returned:
		if err == nil || ctx.Err() == nil {
			return found, err
		}
	case <-ctx.Done():
	}
	return agent.Found{}, fmt.Errorf("%w within %v", errNoResponse, limit)
}

// report ends the probe of a busy series, and passes its finding to the core if that is news.
func (p *probes) report(s *probeSeries, found agent.Found, err error) {
	p.mu.Lock()
	in := s.finding(found, err)
	news := s.ctx.Err() == nil && (s.first || in.Finding != s.reported)
	p.mu.Unlock()
	if news {
		p.send(in) // while busy, which keeps the findings in order
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	s.first = false
	s.reported = in.Finding
	s.busy = in.Finding == node.Running
	if s.busy {
		go p.retry(s)
	}
}

func (p *probes) retry(s *probeSeries) {
	if clock.Pause(s.ctx, clock.Until(strayRetry)) {
		p.examine(s, p.periodic)
	}
}

// finding translates the result of Agent.Probe. An unusable agent passes the first probe: a stop would fail and block
// the other nodes, while the activation refuses the service on this node only.
func (s *probeSeries) finding(found agent.Found, err error) node.Probed {
	in := node.Probed{Service: s.service, ID: s.id, Text: found.Text}
	switch {
	case err != nil:
		in.Finding = node.ProbeFailed
		in.Text = err.Error()
	case found.Unusable && !s.first:
		in.Finding = node.ProbeFailed
	case found.Running && !s.excused:
		in.Finding = node.Running
	}
	return in
}

// slots limits how many probes compete for the CPU.
type slots chan struct{}

// slotTime is how long a probe keeps its slot. One that takes longer is blocked, and must not delay the others.
const slotTime = 5 * time.Second

// take waits for a slot, or until ctx ends.
func (s slots) take(ctx context.Context) (release func()) {
	select {
	case s <- struct{}{}:
	case <-ctx.Done():
		return func() {}
	}
	free := sync.OnceFunc(func() { <-s })
	expiry := time.AfterFunc(slotTime, free)
	return func() {
		expiry.Stop()
		free()
	}
}
