package apiserver

import (
	"cmp"
	"context"
	"iter"
	"net/http"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
)

// pastWindow is how far before the requested time the journal is read.
const pastWindow = 24 * time.Hour

// maxNow bounds Past.Now.
const maxNow = 64

// Past returns the state at an earlier time according to this node's journal.
func (s *Server) Past(ctx context.Context, at time.Time) (api.Past, error) {
	p, err := reconstruct(s.backend.Events(ctx, api.EventQuery{Since: at.Add(-pastWindow)}), at, s.backend.Snapshot())
	if err != nil {
		return api.Past{}, err
	}
	for e, err := range s.backend.Events(ctx, api.EventQuery{}) {
		if err != nil {
			return api.Past{}, err
		}
		p.Begins = e.Time
		break
	}
	return p, nil
}

// reconstruct determines the state of each instance at the given time: from the last entry up to then, or else from the
// previous state in the first later entry, or else from the current state.
func reconstruct(events iter.Seq2[api.Event, error], at time.Time, now api.Snapshot) (api.Past, error) {
	m := pastBuilder{at: at, title: now.NodeTitle, states: map[string]api.PastState{}, later: map[string]api.PastState{}, heard: map[string]api.Event{}}
	for e, err := range events {
		if err != nil {
			return api.Past{}, err
		}
		m.addEvent(e)
	}
	p := api.Past{Node: now.Node, RouterID: now.RouterID, At: at, Before: m.before, Now: m.now, After: m.after, Heard: []api.Event{}, States: []api.PastState{}}
	for i := range now.Services {
		for k := range now.Services[i].Instances {
			if inst := &now.Services[i].Instances[k]; inst.RouterID == now.RouterID {
				m.addCurrent(api.PastState{Service: now.Services[i].Name, State: inst.State, Since: inst.Since, Reason: inst.Reason, Detail: inst.Detail})
			}
		}
	}
	for name, st := range m.later {
		if _, known := m.states[name]; !known {
			m.states[name] = st
		}
	}
	for _, st := range m.states {
		p.States = append(p.States, st)
	}
	for _, e := range m.heard {
		p.Heard = append(p.Heard, e)
	}
	slices.SortFunc(p.States, func(a, b api.PastState) int { return cmp.Compare(a.Service, b.Service) })
	slices.SortFunc(p.Heard, func(a, b api.Event) int { return cmp.Compare(a.Reason, b.Reason) })
	return p, nil
}

// pastBuilder accumulates the journal entries around the time at.
type pastBuilder struct {
	at            time.Time
	title         func(routerid.ID) string // older entries have router IDs
	states        map[string]api.PastState // by the last entry up to then
	later         map[string]api.PastState // by the first entry after it
	heard         map[string]api.Event
	before, after *api.Event
	now           []api.Event
}

func (m *pastBuilder) addEvent(e api.Event) {
	change := e.Service != "" && e.To != "" && e.From != e.To
	if e.Time.After(m.at) {
		if m.after == nil || e.Time.Before(m.after.Time) { // the clock may have been stepped
			m.after = &e
		}
		if _, known := m.later[e.Service]; change && !known {
			m.later[e.Service] = api.PastState{Service: e.Service, State: e.From}
		}
		return
	}
	switch {
	case e.Time.Before(m.at):
		if m.before == nil || !e.Time.Before(m.before.Time) {
			m.before = &e
		}
	case len(m.now) < maxNow:
		m.now = append(m.now, e)
	}
	if change {
		m.states[e.Service] = api.PastState{Service: e.Service, State: e.To, Since: e.Time, Reason: e.Reason, Detail: e.Detail}
	}
	if peer, ok := e.AboutPeer(); ok {
		m.heard[routerid.Name(peer, m.title)] = e
	}
}

// addCurrent adds an instance's current state, which also held at m.at unless it has changed since.
func (m *pastBuilder) addCurrent(st api.PastState) {
	if _, changed := m.later[st.Service]; changed {
		return
	}
	if st.Since.After(m.at) {
		st = api.PastState{Service: st.Service, State: ""} // the entry for the change is no longer in the journal
	}
	m.later[st.Service] = st
}

func (s *Server) past(r *http.Request) (any, error) {
	v, err := query(r, "at")
	if err != nil {
		return nil, err
	}
	at, err := time.Parse(time.RFC3339Nano, v.Get("at"))
	if err != nil {
		return nil, invalidf("at: want a time such as %s, got %q", time.RFC3339, api.Truncate(v.Get("at"), 32))
	}
	ctx, cancel := context.WithTimeout(r.Context(), inspectTimeout)
	defer cancel()
	p, err := s.Past(ctx, at)
	if p.Now == nil {
		p.Now = []api.Event{}
	}
	return p, err
}
