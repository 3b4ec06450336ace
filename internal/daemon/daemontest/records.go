package daemontest

import (
	"cmp"
	"fmt"
	"time"

	"srr/internal/api"
	"srr/internal/status/timeline"
)

// This file judges the rule WrongRecord, in the schedules that have a recordMargin.

// shortestRecord is the shortest interruption that is recorded if the service stays on its server.
const shortestRecord = time.Second

type span struct{ began, ended time.Time }

func (s span) contains(t time.Time) bool { return !t.Before(s.began) && !t.After(s.ended) }

func (s span) length() time.Duration { return s.ended.Sub(s.began) }

func (s span) meets(other span) bool {
	return !s.began.After(other.ended) && !other.began.After(s.ended)
}

func (s span) String() string {
	return fmt.Sprintf("%s from %s", s.length(), s.began.Format(clockFormat))
}

// spans are all times in which a sampled condition has held.
type spans struct {
	latest period
	all    []span
}

func (s *spans) note(holds bool) {
	if holds && !s.latest.holds {
		s.all = append(s.all, span{began: time.Now()})
	}
	s.latest.note(holds)
	if len(s.all) > 0 {
		s.all[len(s.all)-1].ended = s.latest.last
	}
}

// around returns the time from the first to the last of the spans that meet another one; zero if none does.
func (s *spans) around(other span) (whole span) {
	for _, one := range s.all {
		if one.meets(other) {
			whole.began = cmp.Or(whole.began, one.began)
			whole.ended = one.ended
		}
	}
	return whole
}

// checkJournals demands that no journal has more of an outage than the client, and that their timeline has no less.
func (j *judge) checkJournals(since time.Time, margin time.Duration) {
	if j.verdict() != nil {
		return
	}
	events := j.site.readJournals(since)
	defer j.lock()()
	for _, svc := range j.site.services {
		o := j.services[svc.id]
		for _, e := range events[o.id] {
			j.checkEvent(o, &e, margin)
		}
		entries := timeline.Merge(events[o.id])
		for _, down := range o.downtimes.all {
			j.checkTimeline(o, down, entries, margin)
		}
	}
}

func seconds(s float64) time.Duration {
	return time.Duration(s * float64(time.Second)).Round(time.Millisecond)
}

// checkEvent accepts any duration that is marked as an upper bound.
func (j *judge) checkEvent(o *observed, e *api.Event, margin time.Duration) {
	isEnd := e.Kind == api.EventFailover || e.Kind == api.EventMove || e.Kind == api.EventOutageOver
	if !isEnd || e.Uncertain {
		return
	}
	recorded := span{began: e.Time.Add(-seconds(e.TookSeconds)), ended: e.Time}
	down := o.downtimes.around(recorded)
	if recorded.length() > down.length()+margin {
		j.violate(WrongRecord, o.id, fmt.Sprintf("%s has recorded %s (%s), want %s", e.Node, recorded, e.Detail, down))
	}
}

func (j *judge) checkTimeline(o *observed, down span, entries []timeline.Entry, margin time.Duration) {
	var recorded time.Duration
	for _, e := range entries {
		if down.meets(span{began: e.Began, ended: e.Ended}) {
			recorded += seconds(e.Down[o.id])
		}
	}
	if cmp.Or(recorded, shortestRecord) < down.length()-margin {
		j.violate(WrongRecord, o.id, fmt.Sprintf("the timeline has %s, want %s", recorded, down))
	}
}

// readJournals returns the events of the servers after a time, by the name of the service.
func (s *site) readJournals(since time.Time) map[string][]api.Event {
	events := map[string][]api.Event{}
	for _, m := range s.servers {
		for e, err := range m.API.Events(s.T.Context(), api.EventQuery{Summary: true}) {
			s.must(err)
			if e.Service == "" || !e.Time.After(since) {
				continue
			}
			s.logAt(e.Time, fmt.Sprintf("the journal of %s has %s %s, %gs, uncertain=%t: %s",
				m.name, e.Kind, e.Service, e.TookSeconds, e.Uncertain, e.Detail))
			events[e.Service] = append(events[e.Service], e)
		}
	}
	return events
}
