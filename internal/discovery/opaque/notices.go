package opaque

import (
	"errors"
	"slices"
	"time"

	"srr/internal/discovery"
)

// pollEvery: so long after ospfd took an LSA of ours, and has told nothing since, it is asked
// for its database, and again and again until it tells. On a busy host it always tells something.
const pollEvery = 500 * time.Millisecond

// probeEvery is how often an ospfd that has ceased to tell is given something to tell of: in a
// cluster at rest nobody would notice that it was mended.
const probeEvery = 5 * time.Second

var errQuiet = errors.New("ospfd no longer reports changes, as after \"no area N stub\" with FRR 10.4 or later: " +
	"its database is read twice a second")

// notices knows whether ospfd tells of changes in its database. From FRR 10.4 on it ceases
// to when an area of its configuration goes, until another one comes. All else that it does
// and answers is as before, so that this looks like a quiet network.
type notices struct {
	awaited time.Time // an LSA of ours was taken then, and nothing was told since; zero: no
	asked   time.Time // when the database was asked for because of that
	ceased  bool
	probed  time.Time // when that was found, or tried again
}

// reset notes that something was. It reports whether that is news.
func (n *notices) reset() (again bool) {
	again = n.ceased
	*n = notices{}
	return again
}

// await notes that an LSA of ours was taken, which has to be told.
func (n *notices) await(now time.Time) {
	if n.awaited.IsZero() {
		n.awaited = now
	}
}

// due is when the database has to be asked for, zero for never.
func (n *notices) due() time.Time {
	switch {
	case n.awaited.IsZero():
		return time.Time{}
	case n.asked.After(n.awaited):
		return n.asked.Add(pollEvery)
	}
	return n.awaited.Add(pollEvery)
}

// handleUnsolicited: ospfd has said something about its database by itself.
func (c *Core) handleUnsolicited() {
	if c.notices.reset() {
		c.log("ospfd reports changes again", nil)
		c.emit(discovery.Polled{})
	}
}

// handleSynced: an answer had what ospfd should have told of before: an LSA of ours that had not
// come back, or the news of others. Some of what it tells may have been lost, so that
// counts only if it is silent about the next LSA of ours, too.
func (c *Core) handleSynced(unheard bool, events []discovery.Event, now time.Time) {
	switch {
	case c.notices.ceased || !c.up:
	case unheard:
		c.notices.ceased, c.notices.probed = true, now
		c.notices.await(now)
		c.log("polling the database of ospfd", errQuiet)
		c.emit(discovery.Polled{Err: errQuiet})
	case slices.ContainsFunc(events, func(e discovery.Event) bool { _, is := e.(discovery.Seen); return is }):
		c.outbox.probe(now)
	}
}

// poll asks for the database where that was not told.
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

// awaitsEcho reports whether an LSA is ours and has not come back yet.
func (o *outbox) awaitsEcho(k Name) bool {
	if _, ok := o.asked[k]; ok {
		return true
	}
	key, ok := o.current[k]
	return ok && o.sent[key].seq == 0
}

// probe has the node's own record originated again, to see whether ospfd tells of that.
func (o *outbox) probe(now time.Time) {
	if key := (discovery.Key{Author: o.author}); o.sent[key] != nil {
		o.reoriginate(key, now)
	}
}
