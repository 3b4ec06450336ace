// Package apitest provides a fake Backend, Inspector, Simulator and SharedAdmin with fixed content, for tests of the API's servers
// and clients.
package apitest

import (
	"context"
	"fmt"
	"iter"
	"sync"

	"srr/internal/api"
	"srr/internal/service"
)

// Fake responds with the content of its fields. Set them before it is served; SetSnapshot and Append may be called at
// any time.
type Fake struct {
	*Shared

	Reply    api.Reply
	DoErr    error
	Answer   api.Explain
	LSAs     []api.LSA
	Checks   []api.Check
	Kept     []api.Output
	StatusIs api.Output
	Future   api.WhatIf
	Score    api.Survives
	Sums     []api.Served
	MadeOf   api.About
	Checked  []api.CheckRun
	Hold     chan struct{} // nil: WhatIf returns immediately

	mu       sync.Mutex
	snap     api.Snapshot
	events   []api.Event
	arrived  chan struct{}
	commands []api.Command
	lastLSDB api.LSDBQuery
	asked    []api.WhatIfQuery
}

// NewFake returns a Fake with the Shop cluster.
func NewFake() *Fake {
	f := &Fake{Shared: NewShared(), snap: Shop(), arrived: make(chan struct{}), Reply: api.Reply{Text: "done"}}
	f.Answer, f.LSAs, f.Checks, f.Kept = ShopExplain(), ShopLSDB(), ShopDoctor(), ShopOutputs()
	f.StatusIs = f.Kept[0]
	f.Future, f.Score = ShopWhatIf(), ShopSurvives()
	f.Sums, f.MadeOf, f.Checked = ShopServed(), ShopAbout(), ShopChecks()
	f.events = ShopEvents()
	return f
}

// Snapshot implements apiserver.Backend.
func (f *Fake) Snapshot() api.Snapshot {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.snap
}

// SetSnapshot replaces the snapshot and increments its sequence.
func (f *Fake) SetSnapshot(s api.Snapshot) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s.Sequence = f.snap.Sequence + 1
	f.snap = s
}

// Do implements apiserver.Backend.
func (f *Fake) Do(_ context.Context, cmd api.Command) (api.Reply, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.commands = append(f.commands, cmd)
	return f.Reply, f.DoErr
}

// Commands returns the commands passed to Do.
func (f *Fake) Commands() []api.Command {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.commands
}

// Explain implements apiserver.Backend.
func (f *Fake) Explain(_ context.Context, u service.Unit) (api.Explain, error) {
	e := f.Answer
	e.Unit, e.Group = u.Name, u.Group
	return e, nil
}

// Append adds an event.
func (f *Fake) Append(e api.Event) {
	f.mu.Lock()
	defer f.mu.Unlock()
	e.Sequence = uint64(len(f.events) + 1)
	f.events = append(f.events, e)
	close(f.arrived)
	f.arrived = make(chan struct{})
}

// Events implements apiserver.Backend.
func (f *Fake) Events(ctx context.Context, q api.EventQuery) iter.Seq2[api.Event, error] {
	return func(yield func(api.Event, error) bool) {
		next := 0
		for ctx.Err() == nil {
			f.mu.Lock()
			events, arrived := f.events, f.arrived
			f.mu.Unlock()
			for ; next < len(events); next++ {
				e := events[next]
				wanted := e.Sequence > q.After && (q.Service == "" || e.Service == q.Service) && !e.Time.Before(q.Since)
				if wanted && (q.Limit == 0 || next >= len(events)-q.Limit) && !yield(e, nil) {
					return
				}
			}
			if !q.Follow {
				return
			}
			select {
			case <-ctx.Done():
			case <-arrived:
			}
		}
	}
}

// LSDB implements apiserver.Inspector.
func (f *Fake) LSDB(_ context.Context, q api.LSDBQuery) ([]api.LSA, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lastLSDB = q
	return f.LSAs, nil
}

// LastLSDB returns the last query of LSDB.
func (f *Fake) LastLSDB() api.LSDBQuery {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.lastLSDB
}

// Doctor implements apiserver.Inspector.
func (f *Fake) Doctor(context.Context) ([]api.Check, error) { return f.Checks, nil }

// Outputs implements apiserver.Inspector.
func (f *Fake) Outputs(_ context.Context, name, primitive string) ([]api.Output, error) {
	var out []api.Output
	for _, o := range f.Kept {
		if o.Service == name && (primitive == "" || o.Primitive == primitive) {
			out = append(out, o)
		}
	}
	if out == nil {
		return nil, fmt.Errorf("no output of %s: %w", name, api.ErrNotFound)
	}
	return out, nil
}

// Status implements apiserver.Inspector.
func (f *Fake) Status(context.Context, string) (api.Output, error) { return f.StatusIs, nil }

// Served implements apiserver.Meter.
func (f *Fake) Served() []api.Served { return f.Sums }

// Periods implements apiserver.Meter.
func (f *Fake) Periods(string) []api.Period { return ShopPeriods(f.Snapshot().At) }

// About implements apiserver.Host.
func (f *Fake) About(context.Context) (api.About, error) { return f.MadeOf, nil }

// CheckRuns implements apiserver.Host.
func (f *Fake) CheckRuns(context.Context, string) ([]api.CheckRun, error) { return f.Checked, nil }
