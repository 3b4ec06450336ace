package daemontest

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/journal"
	"srr/internal/status/timeline"
)

// This file judges the rule WrongRecord.

const (
	// precision is by how much a recorded duration may differ from the client's.
	precision = max(checkInterval, heartbeat) + overhead
	// shortestRecord is the shortest interruption that is recorded if the service stays on its server.
	shortestRecord = time.Second
)

type span struct{ began, ended time.Time }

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

func (s *spans) meet(other span) bool { return slices.ContainsFunc(s.all, other.meets) }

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

func (j *judge) noteDowntime(o *observed) {
	o.downtimes.note(o.outages.of(j.site.observableClient()).holds)
	for _, l := range recordLimits {
		if o.limited[l] == nil {
			o.limited[l] = &spans{}
		}
		o.limited[l].note(l.holds(j, o))
	}
}

// margins returns by how much the record of some time may be shorter and longer than the client's outage.
func (o *observed) margins(kind string, times ...span) (shorter, longer time.Duration) {
	for l, applied := range o.limited {
		if cmp.Or(l.kind, kind) == kind && slices.ContainsFunc(times, applied.meet) {
			shorter = max(shorter, l.shorter)
			longer = max(longer, l.longer)
		}
	}
	return shorter + precision, longer + precision
}

// checkJournals demands that no journal has more of an outage than the client, and that their timeline has no less.
func (j *judge) checkJournals(since time.Time) {
	if j.verdict() != nil {
		return
	}
	events := j.site.readJournals(since)
	defer j.lock()()
	for _, svc := range j.site.services {
		o := j.services[svc.id]
		own := slices.Concat(events[o.id], events[o.id+renamedSuffix])
		for _, e := range own {
			j.checkEvent(o, &e)
		}
		entries := timeline.Merge(own)
		for _, down := range o.downtimes.all {
			j.checkTimeline(o, down, entries)
		}
	}
}

func seconds(s float64) time.Duration {
	return time.Duration(s * float64(time.Second)).Round(time.Millisecond)
}

// checkEvent accepts any duration that is marked as an upper bound.
func (j *judge) checkEvent(o *observed, e *api.Event) {
	isEnd := e.Kind == api.EventFailover || e.Kind == api.EventMove || e.Kind == api.EventOutageOver
	if !isEnd || e.Uncertain {
		return
	}
	recorded := span{began: e.Time.Add(-seconds(e.TookSeconds)), ended: e.Time}
	down := o.downtimes.around(recorded)
	if _, longer := o.margins(e.Kind, recorded, down); recorded.length() > down.length()+longer {
		j.violate(WrongRecord, o.id, fmt.Sprintf("%s has recorded %s (%s), want %s", e.Node, recorded, e.Detail, down))
	}
}

func (j *judge) checkTimeline(o *observed, down span, entries []timeline.Entry) {
	var recorded time.Duration
	for _, e := range entries {
		if down.meets(span{began: e.Began, ended: e.Ended}) {
			recorded += seconds(e.Down[o.id] + e.Down[o.id+renamedSuffix])
		}
	}
	if shorter, _ := o.margins("", down); cmp.Or(recorded, shortestRecord) < down.length()-shorter {
		j.violate(WrongRecord, o.id, fmt.Sprintf("the timeline has %s, want %s", recorded, down))
	}
}

// saveJournal keeps the events of a server whose disks are about to be erased: it may be the only one to have seen an outage.
func (s *site) saveJournal(m *member) {
	ctx := s.T.Context()
	log, err := journal.OpenLog(filepath.Join(m.Dir, "state", "events"), journal.LogOptions{})
	s.must(err)
	for e, err := range log.Events(ctx, journal.Query{}) {
		s.must(err)
		m.lostEvents = append(m.lostEvents, api.Event(e))
	}
	s.must(log.Close(ctx))
}

// summaries returns the events of a server's timeline, with those that saveJournal has kept.
func (s *site) summaries(m *member) []api.Event {
	events := slices.DeleteFunc(slices.Clone(m.lostEvents), func(e api.Event) bool { return !e.IsSummary() })
	if m.Running() {
		for e, err := range m.API.Events(s.T.Context(), api.EventQuery{Summary: true}) {
			s.must(err)
			events = append(events, e)
		}
	}
	return events
}

// readJournals returns the events of the servers after a time, by the name of the service.
func (s *site) readJournals(since time.Time) map[string][]api.Event {
	events := map[string][]api.Event{}
	for _, m := range s.servers {
		for _, e := range s.summaries(m) {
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
