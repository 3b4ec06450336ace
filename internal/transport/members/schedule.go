package members

import (
	"net/netip"
	"time"

	"srr/internal/base/routerid"
)

// schedule decides when a Loop exchanges with which target.
type schedule struct {
	retry, retention time.Duration

	targets map[targetID]*target
	polled  time.Time
}

// targetID identifies an endpoint while its further addresses change.
type targetID struct {
	member   string
	routerID routerid.ID
	first    netip.AddrPort
}

func idOf(e Endpoint) targetID { return targetID{e.Member, e.RouterID, e.Addresses[0]} }

// target is the state of the exchanges with one endpoint.
type target struct {
	endpoint Endpoint
	listed   time.Time // when a round had it last
	wanted   bool      // an exchange is due even if the version is unchanged

	// The latest exchange.
	version string
	began   time.Time
	running bool // then the target is neither due nor forgotten
	failed  bool // while it is running: the one before it
}

func newSchedule(retry, retention time.Duration) *schedule {
	return &schedule{retry: retry, retention: retention, targets: map[targetID]*target{}}
}

// begin returns the targets that are due. The caller must call finish for each.
func (s *schedule) begin(now time.Time, round Round) (due []Endpoint) {
	s.list(now, round.Targets)
	s.poll(now, round)
	for _, t := range s.targets {
		if !s.isDue(t, now, round.Version) {
			continue
		}
		t.wanted = false
		t.version = round.Version
		t.began = now
		t.running = true
		due = append(due, t.endpoint)
	}
	return due
}

func (s *schedule) isDue(t *target, now time.Time, version string) bool {
	retry := t.failed && now.Sub(t.began) >= s.retry
	return !t.running && (t.wanted || t.version != version || retry)
}

// list adds and updates the targets of a round, and forgets those whose retention has passed.
func (s *schedule) list(now time.Time, endpoints Directory) {
	for _, e := range endpoints {
		t := s.targets[idOf(e)]
		if t == nil {
			t = &target{wanted: true}
			s.targets[idOf(e)] = t
		}
		if t.endpoint.Incarnation != e.Incarnation {
			t.wanted = true
		}
		t.endpoint = e
		t.listed = now
	}
	for id, t := range s.targets {
		if !t.running && now.Sub(t.listed) > s.retention {
			delete(s.targets, id)
		}
	}
}

// poll chooses the target whose exchange is the oldest, once per interval. A failed one is retried anyway.
func (s *schedule) poll(now time.Time, round Round) {
	if round.Poll == 0 || now.Sub(s.polled) < round.Poll {
		return
	}
	var oldest *target
	for _, e := range round.Targets {
		t := s.targets[idOf(e)]
		if !t.running && !t.failed && (oldest == nil || t.began.Before(oldest.began)) {
			oldest = t
		}
	}
	if oldest != nil {
		oldest.wanted = true
		s.polled = now
	}
}

// finish records the end of an exchange, and reports whether it is the first of a series of failures.
func (s *schedule) finish(e Endpoint, err error) (firstFailure bool) {
	t := s.targets[idOf(e)]
	firstFailure = err != nil && !t.failed
	t.running = false
	t.failed = err != nil
	return firstFailure
}

// repeat makes the endpoints of a member due. A running exchange is followed by another.
func (s *schedule) repeat(member string) {
	for _, t := range s.targets {
		if t.endpoint.Member == member {
			t.wanted = true
		}
	}
}
