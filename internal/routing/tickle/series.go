package tickle

import (
	"maps"
	"net/netip"
	"slices"
	"time"
)

// Schedule is the timing of the rounds of an address. The zero value forbids tickling.
type Schedule struct {
	// lead lets the announcement arrive first. A response that goes to the former holder costs an interval.
	lead   time.Duration
	rounds int
}

// The schedules last 4 s and a minute.
var (
	OnLAN  = Schedule{lead: 10 * time.Millisecond, rounds: quickRounds}
	Routed = Schedule{lead: 150 * time.Millisecond, rounds: 22}
)

const (
	// interval exceeds net.ipv4.tcp_invalid_ratelimit: Linux responds to one tickle ACK in 500 ms.
	interval = 520 * time.Millisecond
	// quickRounds follow each other at that interval. Each later pause is one interval longer than the last.
	quickRounds = 8
	// batchSize is how many connections are tickled before the permission is checked again.
	batchSize = 512
)

// series is the progress of the rounds of one address.
type series struct {
	hasBegun bool
	hasNews  bool          // entries were added, which get all rounds
	round    int           // how many have begun
	due      time.Duration // of the next round
	unsent   []Connection  // of the current round
}

// ACK is a segment to send.
type ACK struct {
	Connection
	Seq, Ack uint32
}

// newACK cycles through the halves of both sequence spaces. A firewall that tracks windows drops a segment that is
// ahead of the connection, but may pass one that looks like a late duplicate, as one of four rounds does.
func newACK(c Connection, round int) ACK {
	return ACK{c, uint32(round&1)<<31 + 1, uint32(round>>1&1)<<31 + 1}
}

// Next returns the segments to send now. If there are none, due is the time of the next ones, or 0. The rounds of an
// address begin whenever scheduleOf begins to permit them.
func (t *Table) Next(now time.Duration, scheduleOf func(netip.Addr) Schedule) (batch []ACK, due time.Duration) {
	for local, a := range t.addresses {
		if now >= a.expires {
			t.drop(a, ended)
		}
		if len(a.lists) == 0 {
			delete(t.addresses, local)
			continue
		}
		s := &a.series
		schedule := scheduleOf(local)
		if schedule == (Schedule{}) {
			*s = series{}
			continue
		}
		a.advance(now, schedule)
		count := min(len(s.unsent), batchSize-len(batch))
		for _, c := range s.unsent[:count] {
			batch = append(batch, newACK(c, s.round))
		}
		s.unsent = s.unsent[count:]
		isEarliest := due == 0 || s.due < due
		if s.round < schedule.rounds && isEarliest {
			due = s.due
		}
	}
	return batch, due
}

// advance begins the series or its next round, once the current round is sent.
func (a *address) advance(now time.Duration, schedule Schedule) {
	s := &a.series
	if len(s.unsent) > 0 {
		return
	}
	s.unsent = nil
	isOutdated := s.hasNews && s.round > 0
	if !s.hasBegun || isOutdated {
		*s = series{hasBegun: true, due: now + schedule.lead}
	}
	if now < s.due || s.round >= schedule.rounds {
		return
	}
	for _, list := range a.lists {
		s.unsent = slices.AppendSeq(s.unsent, maps.Keys(list))
	}
	s.hasNews = false
	s.round++
	s.due = now + interval*time.Duration(max(1, s.round-quickRounds+2))
}
