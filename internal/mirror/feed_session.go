package mirror

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// This file has the inputs that come from the follower's connection, and the state that is shown of it.

// ErrNoFeed reports that a primary cannot feed a follower now.
var ErrNoFeed = errors.New("the disk is starting or stopping")

// OfferFeed ends the follower's previous connection, and returns the point since which this primary knows the changes.
// resumable: it remembers the session of that connection.
func (h *Primary) OfferFeed(now time.Duration) (since Point, resumable bool, err error) {
	h.FollowerDisconnected(now)
	if !h.mayFeed() {
		return Point{}, false, ErrNoFeed
	}
	return h.feed.confirmed, h.feed.session != nil, nil
}

// Attachment is the reply to an offer from a follower that does not resume its previous connection.
type Attachment struct {
	// Regions and Blocks are where it may differ from the offered point. They lie within the disk.
	Regions DirtyBitmap
	Blocks  BlockSet
	Zeroes  bool // it accepts ops of the kind Zero
}

// FollowerConnected is FollowerAttached for a follower that names only regions, as one of version 1.1 does; nil: it resumes.
func (h *Primary) FollowerConnected(now time.Duration, key string, changed DirtyBitmap) error {
	if changed == nil {
		return h.FollowerAttached(now, key, nil)
	}
	return h.FollowerAttached(now, key, &Attachment{Regions: changed})
}

// FollowerAttached begins to feed the follower that has a key, after OfferFeed. Without an attachment, the follower has all
// that it has acknowledged, and no other change.
func (h *Primary) FollowerAttached(now time.Duration, key string, a *Attachment) error {
	h.clock(now)
	f := &h.feed
	hasForgotten := a == nil && f.session == nil
	if !h.mayFeed() || hasForgotten || key != h.record.Follower.Key {
		return ErrNoFeed
	}
	if f.session == nil {
		f.session = &session{key: key, backlog: newFeedBacklog(h.geometry)}
		f.session.backlog.uncompared.Add(f.held)
	}
	if a != nil {
		h.restartSession(f.session, a)
	}
	f.session.link = &feedLink{streams: *newStreams(followerTarget)}
	h.step()
	return nil
}

// restartSession continues from the confirmed point.
func (h *Primary) restartSession(s *session, a *Attachment) {
	if h.feed.confirmed.ID == "" { // A sweep may have given up the offered point meanwhile, after a revocation.
		s.backlog.uncompared.Add(All(h.geometry.Regions()))
		h.feed.audited = h.verify.Began
	}
	s.backlog.restart(a)
	s.zeroes = a.Zeroes
	s.due = h.now
	if !s.zeroes {
		return
	}
	s.backlog.skipZeros(&h.zeros)
	for _, p := range h.queue { // h.zeros does not reflect these yet, and they may be older than the session.
		if p.changesLocal() && p.Kind != Zero {
			s.backlog.add(p.Off, p.Length)
		}
	}
}

// followerTarget names the windows of the feeds' local reads. No node has that name.
const followerTarget = "(follower)"

// FollowerDisconnected returns all that the follower has not acknowledged to the backlog.
func (h *Primary) FollowerDisconnected(now time.Duration) {
	h.clock(now)
	l := h.feed.link()
	if l == nil {
		return
	}
	s := h.feed.session
	s.link = nil
	for _, t := range slices.Concat(l.reading, l.outbox, l.unanswered) {
		s.giveBack(span{Range: Range{Off: t.Off, Length: t.Length}, cause: t.cause})
	}
	for _, r := range l.differing {
		s.giveBack(r)
	}
	s.giveBack(l.rest)
	if l.round != nil {
		s.backlog.zeroed.Add(l.round.zeroed)
		s.due = now
	}
}

// giveBack returns a span to where it was taken from.
func (s *session) giveBack(r span) {
	if r.Length == 0 {
		return
	}
	switch b := &s.backlog; r.cause {
	case forChange:
		b.add(r.Off, r.Length)
	case forZeroing:
		b.zeroed.SetRange(b.geometry.Touched(r.Off, r.Length))
	case forRegion:
		b.uncompared.SetRange(b.geometry.Touched(r.Off, r.Length))
	case forDoubt:
		b.doubtFrom = min(b.doubtFrom, r.Off)
	case forAudit:
		s.audit.next = min(s.audit.next, r.Off)
	}
}

// FeedResponse is the follower's response to a FeedOp.
type FeedResponse struct {
	Number uint64
	Sums   []Sum  // of Compare; nil: it cannot read the range
	Point  string // of Commit: the ID of the point
}

// FollowerResponded handles a response. After an error the caller closes the connection.
func (h *Primary) FollowerResponded(now time.Duration, a FeedResponse) error {
	h.clock(now)
	l := h.feed.link()
	if l == nil || len(l.unanswered) == 0 || l.unanswered[0].Number != a.Number {
		return fmt.Errorf("an unexpected response to op %d", a.Number)
	}
	t := l.unanswered[0]
	switch {
	case t.Kind == Commit && len(a.Point) != PointIDLength:
		return errors.New("a point without an ID")
	case t.Kind == Commit:
		h.confirm(l, t, a.Point)
	case t.Kind == Compare:
		differs := func(i int) bool { return len(a.Sums) != len(t.sums) || a.Sums[i] != t.sums[i] }
		for run, i := range RunsOf(Range{Off: t.Off, Length: t.Length}, differs) {
			switch {
			case !differs(i):
			case t.cause == forAudit:
				h.auditFound(h.feed.session, l, run)
			default:
				l.differing = append(l.differing, span{Range: run})
			}
		}
	}
	l.unanswered = l.unanswered[1:]
	l.sent -= t.cost()
	l.buffered -= t.cost()
	h.step()
	return nil
}

// confirm ends a round whose point the follower has stored.
func (h *Primary) confirm(l *feedLink, commit *transfer, id string) {
	f := &h.feed
	f.confirmed = Point{ID: id, Time: commit.Time.Unix(), Fresh: h.record.Fresh}
	copy(f.held, f.heldNext)
	f.session.backlog.confirm()
	f.session.spoiled = false
	f.session.fault = nil
	l.round = nil
	l.final = commit.Final
	if f.recordable.ID == "" { // Until a point is recorded, a failover costs a comparison of everything.
		h.sweep.due = h.now
	}
}

// SetFinal tells that no application can write, because the follower has asked for a stop. request identifies that, and is
// empty when it is no longer so. The next round then begins at once, and its point carries the request.
func (h *Primary) SetFinal(now time.Duration, request string) {
	h.clock(now)
	h.feed.final = request
	h.step()
}

// FeedState is the state of the follower as the primary sees it. Its field names are a wire format.
type FeedState struct {
	Connected bool
	Point     Point // the last confirmed one
	// Unsent and Uncompared are the bytes that separate the follower from the disk; both are 0 before it has connected.
	Unsent, Uncompared int64
	Spoiled            bool   // the last round has ended without a point
	Unreadable         string // the error of the local replica that has caused that
	// Corrected are the bytes in which the last verification has found the follower's copy different, and Unverified
	// those that it still has to compare there.
	Corrected, Unverified int64 `json:",omitempty"`
}

// Feed returns the state of the follower.
func (h *Primary) Feed() FeedState {
	state := FeedState{Point: h.feed.confirmed}
	s := h.feed.session
	if s == nil {
		return state
	}
	state.Unsent = s.backlog.unsent.Bytes() + h.geometry.Bytes(s.backlog.zeroed)
	state.Uncompared = h.geometry.Bytes(s.backlog.uncompared)
	state.Corrected = s.audit.found.Bytes()
	state.Unverified = h.unverified(s)
	state.Spoiled = s.spoiled
	if s.fault != nil {
		state.Unreadable = s.fault.Error()
	}
	if l := s.link; l != nil {
		state.Connected = true
		state.Unsent += l.buffered
		if l.round != nil {
			state.Unsent += h.geometry.Bytes(l.round.zeroed)
		}
	}
	return state
}
