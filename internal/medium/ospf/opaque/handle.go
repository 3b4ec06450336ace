package opaque

import (
	"fmt"
	"time"

	"srr/internal/medium"
)

// HandleNotification processes one notification from ospfd.
func (c *Core) HandleNotification(now time.Time, n Notification) {
	switch n := n.(type) {
	case Update:
		c.update(&n, now)
	case Delete:
		c.handleUnsolicited()
		c.remove(n.Name, now)
	case Reachable:
		c.reach.change(n)
	case Interface:
		if c.links.updateInterface(n) {
			c.outbox.recheckAll() // the area of a record may have changed
		}
	case NoInterface:
		if c.links.removeInterface(n) {
			c.outbox.recheckAll()
		}
	case Neighbor:
		c.links.neighbor(n, now)
	case RouterIs:
		if n.Asked {
			c.barrierDone = true
			c.reach.confirmDeletions()
		}
		if n.ID != c.o.RouterID && c.err == nil {
			c.err = refusal{fmt.Errorf("ospfd has router ID %s, the configuration of srrd says %s", n.ID, c.o.RouterID)}
		}
	}
}

func (c *Core) update(u *Update, now time.Time) {
	l := &u.LSA
	if !u.Shown {
		c.handleUnsolicited()
	}
	if l.Type == ASBRSummary {
		if l.Author != c.o.RouterID {
			c.reach.summary(l)
		}
		return
	}
	if !l.isOpaque() || l.opaqueType() != c.o.OpaqueType {
		return
	}
	if l.ends() { // being flushed; only a sync shows it
		c.remove(l.Name, now) // the Delete notification may have been dropped
		return
	}
	r, events := c.db.update(l, now)
	c.emit(events...)
	if u.Shown {
		c.handleSynced(c.outbox.awaitsEcho(l.Name), events, now)
	}
	if l.Author != c.o.RouterID {
		return
	}
	c.ring.appeared(l.Name)
	c.ownUpdate(l.Name, r, now)
	if c.outbox.handleSeq(l.Name, l.Seq, now) {
		c.logPurged(l.Name)
	}
}

// ownUpdate handles a self-originated LSA: an echo, a stale echo (of a former incarnation, or of this one, since ospfd
// re-originates purged LSAs), or a record of another node with our router ID. Two such nodes that know of each other do
// not keep flushing each other's records.
func (c *Core) ownUpdate(k Name, r *medium.Record, now time.Time) {
	if c.outbox.handleEcho(k, r, now) {
		return
	}
	if r == nil {
		if c.db.trust.rejected(k) { // a forgery under our router ID
			c.outbox.staleEcho(k, now)
		}
		return
	}
	if c.outbox.wrote(r) || r.Version.Incarnation < c.flooded && !c.outbox.shared() {
		c.outbox.staleEcho(k, now)
	}
}

func (c *Core) remove(k Name, now time.Time) {
	if k.Type == ASBRSummary {
		c.reach.withdrawn(k, now)
		return
	}
	if !k.isOpaque() {
		return
	}
	if k.Author == c.o.RouterID {
		c.ring.left(k, now)
	}
	c.db.remove(k, now)
}

// levels reports changes of reachability and adjacencies.
func (c *Core) levels(now time.Time) {
	events := c.reported.changed(c.reach, c.links, now)
	if len(events) > 0 {
		c.db.trust.moved = now
	}
	c.emit(events...)
}
