package statuscheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"srr/internal/api"
	"srr/lab/poll"
)

// Config of a monitor.
type Config struct {
	Limits
	Nodes    []string
	Snapshot func(ctx context.Context, node string) (api.Snapshot, error)
	Outages  func() []Outage // those so far, including open ones
	Interval time.Duration   // between two samples of a node
	// Except has the rules that the scenario is exempt from, each with its reason.
	Except map[Rule]string
}

// sampleLimit ends the request to a node that is frozen or has lost power.
const sampleLimit = 5 * time.Second

// Monitor samples the status of all nodes while a scenario runs.
type Monitor struct {
	c        Config
	stop     context.CancelFunc
	samplers sync.WaitGroup

	mu      sync.Mutex
	history History
}

// New returns a monitor that does not sample yet.
func New(c Config) *Monitor { return &Monitor{c: c, stop: func() {}} }

// Start begins a new history, and samples until Stop.
func (m *Monitor) Start(ctx context.Context) {
	m.record(func(h *History) { *h = History{} })
	m.sampleAll(ctx)
	ctx, m.stop = context.WithCancel(context.WithoutCancel(ctx))
	for _, node := range m.c.Nodes {
		m.samplers.Go(func() {
			for poll.Sleep(ctx, m.c.Interval) == nil {
				m.sample(ctx, node)
			}
		})
	}
}

// Disturb records the beginning of a fault, a repair or a command. The caller reports its end.
func (m *Monitor) Disturb() (done func()) {
	from := time.Now()
	return func() { m.disturbed(Disturbance{Span: Span{from, time.Now()}}) }
}

// Losing records that a node is about to lose power, and the protection that the nodes report at that moment.
func (m *Monitor) Losing(node string) {
	// The wait is short, since a scenario may aim at a moment.
	ctx, cancel := context.WithTimeout(context.Background(), m.c.Interval)
	defer cancel()
	m.sampleAll(ctx)
	now := time.Now()
	m.disturbed(Disturbance{Span{now, now}, node})
}

// AwaitGreen waits until all nodes are green at once. A scenario calls it when the cluster is healthy.
func (m *Monitor) AwaitGreen(ctx context.Context) error {
	var last error
	for {
		err := m.sampleAll(ctx)
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if poll.Sleep(ctx, m.c.Interval/4) != nil {
			return Violation{Green, fmt.Sprintf("the healthy cluster did not become green: %v", last)}
		}
	}
}

// Stop ends the sampling and checks the history. It also fails if a node was never sampled.
func (m *Monitor) Stop() (Result, error) {
	m.stop()
	m.samplers.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.history.Outages = m.c.Outages()
	r := m.history.Check(m.c.Limits)
	var errs []error
	for _, v := range r.Violations {
		if m.c.Except[v.Rule] == "" {
			errs = append(errs, v)
		}
	}
	for _, node := range m.c.Nodes {
		if !slices.ContainsFunc(m.history.Samples, func(s Sample) bool { return s.Node == node }) {
			errs = append(errs, fmt.Errorf("check the status of %s: it never answered", node))
		}
	}
	return r, errors.Join(errs...)
}

// sampleAll returns why not all nodes are green.
func (m *Monitor) sampleAll(ctx context.Context) error {
	errs := make([]error, len(m.c.Nodes))
	var all sync.WaitGroup
	for i, node := range m.c.Nodes {
		all.Go(func() {
			if complaint := m.sample(ctx, node); complaint != "" {
				errs[i] = fmt.Errorf("%s: %s", node, complaint)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// sample returns why a node is not green. A failed request is not recorded.
func (m *Monitor) sample(ctx context.Context, node string) (complaint string) {
	ctx, cancel := context.WithTimeout(ctx, sampleLimit)
	defer cancel()
	asked := time.Now()
	snapshot, err := m.c.Snapshot(ctx, node)
	if err != nil {
		return err.Error()
	}
	s := SampleOf(&snapshot, node, Span{asked, time.Now()})
	m.record(func(h *History) { h.Samples = append(h.Samples, s) })
	return s.Complaint
}

func (m *Monitor) disturbed(d Disturbance) {
	m.record(func(h *History) { h.Disturbances = append(h.Disturbances, d) })
}

func (m *Monitor) record(change func(*History)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.history)
}
