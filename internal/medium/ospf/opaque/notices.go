package opaque

import (
	"errors"
	"slices"
	"time"

	"srr/internal/medium"
)

// pollEvery: if ospfd has sent no notification this long after it accepted one of our LSAs, its database is polled at
// this interval until it sends one. A merely busy ospfd always sends some.
const pollEvery = 500 * time.Millisecond

// probeEvery is how often an LSA is re-originated to test an ospfd that has stopped notifying: in an idle cluster its
// recovery would go unnoticed.
const probeEvery = 5 * time.Second

var errQuiet = errors.New("ospfd no longer reports changes, as after \"no area N stub\" with FRR 10.4 or later: " +
	"its database is read twice a second")

// notices tracks whether ospfd notifies changes of its database. From FRR 10.4 on it stops when an area is removed from
// its configuration, until another is added. It otherwise works as before, so the fault looks like a quiet network.
type notices struct {
	awaited time.Time // when one of our LSAs was accepted with no notification since; zero: none
	asked   time.Time // when the database was last polled
	ceased  bool
	probed  time.Time // when the fault was detected or last probed
}

// reset notes a notification, and reports whether notifications had ceased.
func (n *notices) reset() (again bool) {
	again = n.ceased
	*n = notices{}
	return again
}

// await notes that one of our LSAs was accepted, so a notification is expected.
func (n *notices) await(now time.Time) {
	if n.awaited.IsZero() {
		n.awaited = now
	}
}

// due is when the database has to be polled, zero for never.
func (n *notices) due() time.Time {
	switch {
	case n.awaited.IsZero():
		return time.Time{}
	case n.asked.After(n.awaited):
		return n.asked.Add(pollEvery)
	}
	return n.awaited.Add(pollEvery)
}

// handleUnsolicited notes an unsolicited database notification from ospfd.
func (c *Core) handleUnsolicited() {
	if c.notices.reset() {
		c.log("ospfd reports changes again", nil)
		c.emit(medium.Polled{})
	}
}

// handleSynced handles a sync result that ospfd should have notified earlier: one of our LSAs without an echo, or a new
// record of another node. Single notifications can be lost, so the latter only triggers a probe with one of our LSAs.
func (c *Core) handleSynced(unheard bool, events []medium.Event, now time.Time) {
	switch {
	case c.notices.ceased || !c.up:
	case unheard:
		c.notices.ceased, c.notices.probed = true, now
		c.notices.await(now)
		c.log("polling the database of ospfd", errQuiet)
		c.emit(medium.Polled{Err: errQuiet})
	case slices.ContainsFunc(events, func(e medium.Event) bool { _, is := e.(medium.Seen); return is }):
		c.outbox.probe(now)
	}
}

// poll requests the database while an expected notification is missing.
func (c *Core) poll(now time.Time) {
	if due := c.notices.due(); !due.IsZero() && !now.Before(due) && len(c.inFlight) < window {
		c.notices.asked = now
		c.request(Request{Kind: SyncLSDB}, nil, now)
		if c.notices.ceased && now.Sub(c.notices.probed) >= probeEvery {
			c.notices.probed = now
			c.outbox.probe(now)
		}
	}
}

// awaitsEcho reports whether an LSA is ours and has not been echoed yet.
func (o *outbox) awaitsEcho(k Name) bool {
	if _, ok := o.asked[k]; ok {
		return true
	}
	key, ok := o.current[k]
	return ok && o.sent[key].seq == 0
}

// probe has the node's own record originated again, to see whether ospfd notifies it.
func (o *outbox) probe(now time.Time) {
	if key := (medium.Key{Author: o.author}); o.sent[key] != nil {
		o.reoriginate(key, now)
	}
}
