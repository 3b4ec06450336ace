package membership

import (
	"fmt"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

// Hold is why a service is not free on a node; the zero value: it is.
type Hold struct {
	Node  routerid.ID
	why   reason
	state service.State // of saysSo, handsOver and noNodeRecord
	Until time.Duration // when it may change by itself; Never if it does not
}

// reason is why a service is not free.
type reason uint8

// The reasons.
const (
	free reason = iota
	saysSo
	handsOver
	noNodeRecord
	sharedID
	rebootedNow
	returnedNow
	namesNoMore
	silentForever
	wordTooOld
	incomplete
	silent
	untrusted
)

var texts = [...]string{
	noNodeRecord:  "it reports %s, but some of its records are missing",
	sharedID:      "two machines use its router ID (srrctl confirm-stopped)",
	rebootedNow:   "its host was rebooted, or another machine uses its router ID (srrctl confirm-stopped)",
	returnedNow:   "it has only just become reachable again, and its srrd may still report the service",
	namesNoMore:   "srrd there stopped reporting it a moment ago",
	silentForever: "srrd there is silent, so an operator must confirm that the service has stopped (srrctl confirm-stopped)",
	wordTooOld:    "srrd there is silent, and was restarted after the service had been confirmed as stopped: confirm it on this node, too (srrctl confirm-stopped)",
	incomplete:    "srrd there runs, but some of its records are missing",
	silent:        "srrd there is silent",
	untrusted:     "srrd runs there and last held the service, but the TLS connection fails (alarm peer-link): repair it, or stop srrd there",
}

// Says is the hold of a node that says itself in which state a service is there.
func Says(node routerid.ID, s service.State) Hold { return Hold{node, saysSo, s, Never} }

// Blocked reports whether the service is not free.
func (h Hold) Blocked() bool { return h.why != free }

// HandsOver reports whether the node runs it only until the next one does, which may start beside it.
func (h Hold) HandsOver() bool { return h.why == handsOver }

// Passes reports whether it ends by itself: in a known time, with a transition, or
// when records come that are on their way.
func (h Hold) Passes() bool {
	switch h.why {
	case saysSo:
		return h.state == service.Starting || h.state == service.Started || h.state == service.Stopping
	case handsOver, noNodeRecord, incomplete:
		return true
	}
	return h.Until != Never
}

// String says why, to be read by people; "" if it is free.
func (h Hold) String() string {
	switch h.why {
	case free:
		return ""
	case saysSo, handsOver:
		return fmt.Sprintf("%s on %s", h.state, h.Node)
	case noNodeRecord:
		return fmt.Sprintf("unknown on %s: "+texts[h.why], h.Node, h.state)
	}
	return fmt.Sprintf("unknown on %s: %s", h.Node, texts[h.why])
}

// Hold says whether a node may hold a service, and until when. Nobody else may start what is
// held. The first of these rows counts that is true:
//
//	known of the service on the node                      it is held until
//	----------------------------------------------------  ---------------------------------------------
//	the node cannot be reached                            free
//	its group is strict here and there, and no record     free: nobody starts it without a lease, and
//	says that the node holds it                           the voters know who has that
//	its router ID is used twice, or it rebooted a moment  it is clear who speaks; what the other one
//	ago, and nobody confirmed that the service stopped    held: its dead-after, 0: that is confirmed
//	a record says that it holds it, the node record of    that arrives, or it is confirmed as stopped
//	which is missing
//	its record says that it runs it and hands it over     the record changes; who may overlap with it
//	                                                      starts meanwhile
//	its record says that it holds it                      the record changes; if it could not be
//	                                                      stopped: that is confirmed
//	its record says that it does not, or somebody         free
//	confirmed that
//	no record, the last word was that it does not, and    free
//	all records of the node are here
//	no record, it held it, and TLS with the node fails    that ends
//	no record, all records of the node are here           6 s after the last sign or the way to it
//	no record, it never releases the service by itself    somebody confirms that it is stopped
//	(dead-after is 0, or it fell silent in maintenance)
//	no record, srrd there talks, some records are missing they are here
//	no record, srrd there is silent                       dead-after since its last sign
//
// It is asked for each partner of each service in each look, and makes no text.
func (v *View) Hold(p *Node, name string) Hold {
	if !v.Up(p.ID) {
		return Hold{} // unreachable: released, in convergent mode
	}
	s := p.Of(name)
	if v.votersKnow(name, s) {
		return Hold{}
	}
	confirmed := p.who.until != 0 && v.IsConfirmed(p.ID, name, p.who.boot, p.newest.Incarnation)
	if p.who.until != 0 && !confirmed {
		if h := v.holdUnclear(p, s); h.Blocked() {
			return h
		}
	}
	a := s.gone
	switch {
	case v.earlyHolds(p, s):
		return Hold{p.ID, noNodeRecord, s.early.Instance.State, Never}
	case s.Record != nil:
		return v.holdSaid(p, s.Record)
	case confirmed, a == nil, v.IsConfirmed(p.ID, name, a.boot, a.version.Incarnation):
		return Hold{}
	}
	h := v.holdGone(p, a)
	if _, word := v.confirmed[discovery.Key{Author: p.ID, Service: name}]; word && h.why == silentForever {
		h.why = wordTooOld
	}
	return h
}

// votersKnow: where nobody starts a service without a lease, silence need not be interpreted.
func (v *View) votersKnow(name string, s *Instance) bool {
	if s.Record != nil && !s.Record.Instance.Flags.Has(discovery.Strict) {
		return false // as a rule, and without looking anything up
	}
	u := v.local[name]
	switch {
	case u == nil || !u.Strict:
		return false
	case s.Record != nil:
		return !s.Record.Instance.Holds()
	case s.early != nil && !s.early.Instance.Flags.Has(discovery.Strict):
		return false
	}
	return s.gone == nil || s.gone.strict
}

// holdSaid is about a service of which the node has a record.
func (v *View) holdSaid(p *Node, r *discovery.Record) Hold {
	b := r.Instance
	switch {
	case !b.Holds():
		return Hold{}
	case b.State == service.FailedHeld && v.IsConfirmed(p.ID, b.Service, r.Boot, r.Version.Incarnation):
		return Hold{}
	case b.State == service.Started && b.Flags.Has(discovery.HandsOver):
		return Hold{p.ID, handsOver, b.State, Never}
	}
	return Says(p.ID, b.State)
}

// earlyHolds reports whether a record says that the node holds the service, and its node
// record is not here. That may be late (a lost update is sent again after 5 s, and may be lost
// again) while the holder runs.
func (v *View) earlyHolds(p *Node, s *Instance) bool {
	r := s.early
	return r != nil && r.Instance.Holds() && !r.Version.Less(s.oldest) && !v.IsConfirmed(p.ID, r.Instance.Service, r.Boot, r.Version.Incarnation)
}

// holdGone is about a service of which the node has no record any more.
func (v *View) holdGone(p *Node, a *absence) Hold {
	if a.released && p.complete() {
		return Hold{}
	}
	if a.held && v.net.reach[p.ID].Untrusted {
		return Hold{Node: p.ID, why: untrusted, Until: Never}
	}
	if a.returned {
		if blocked, end := v.holdReturned(p, a); !blocked {
			return Hold{}
		} else if end != Never {
			return Hold{Node: p.ID, why: returnedNow, Until: end}
		}
	} else if !a.uncounted && p.complete() {
		if end := v.namedUntil(p, a); end > v.now {
			return Hold{Node: p.ID, why: namesNoMore, Until: end}
		}
		return Hold{}
	}
	if a.forever || a.deadAfter == 0 {
		return Hold{Node: p.ID, why: silentForever, Until: Never}
	}
	if p.talks() && !p.complete() {
		return Hold{Node: p.ID, why: incomplete, Until: Never}
	}
	if end := a.since + a.deadAfter; end > v.now {
		return Hold{Node: p.ID, why: silent, Until: end}
	}
	return Hold{}
}

// lateBy is how much later than the flush of its predecessor a record may
// arrive, or than the way to its author: a lost update is sent again after
// RxmtInterval, 5 s (RFC 2328, appendix C.3).
const lateBy = 6 * time.Second

// holdReturned: a node that talks, and whose records are all here, has not
// started again what it had let go of before it could not be reached.
func (v *View) holdReturned(p *Node, a *absence) (blocked bool, until time.Duration) {
	if !p.complete() {
		return true, Never
	}
	end := a.since + lateBy
	return end > v.now, end
}

// namedUntil: a node that talks, and whose records are all here, has let go of what is not
// among them, though nobody here heard it say so. Its node record may be older than a record
// that is late.
func (v *View) namedUntil(p *Node, a *absence) time.Duration {
	return max(a.since, p.UpSince, p.who.spokeAt) + lateBy
}

// Unclear reports whether it is not clear who speaks under the router ID of a node that holds a
// service.
func (v *View) Unclear(p *Node, h Hold) bool { return p.who.shared || h.why == rebootedNow }

// Leased reports whether a node that says nothing of a service may have its lease.
func (v *View) Leased(p *Node, name string) bool {
	s, u := p.Of(name), v.local[name]
	if v.Up(p.ID) && s.Record != nil {
		return false
	}
	return u != nil && u.Strict || s.Record != nil && s.Record.Instance.Flags.Has(discovery.Strict) || s.gone != nil && s.gone.strict
}

// IsConfirmed reports whether somebody has confirmed that a service does not run on a node, of this
// boot and incarnation.
func (v *View) IsConfirmed(id routerid.ID, name string, boot discovery.BootID, incarnation uint64) bool {
	c, ok := v.confirmed[discovery.Key{Author: id, Service: name}]
	return ok && c.Boot == boot && c.Incarnation >= incarnation
}

// holdUnclear says whether a node may hold a service because it is not clear who
// speaks under its router ID.
func (v *View) holdUnclear(p *Node, s *Instance) Hold {
	w := &p.who
	why := rebootedNow
	if w.shared {
		why = sharedID
	}
	if end := p.silencedUntil(s); w.shared && end > 0 {
		return Hold{Node: p.ID, why: why, Until: w.until}
	} else if end > v.now {
		return Hold{Node: p.ID, why: why, Until: end}
	}
	r := s.Record
	if r == nil || !w.shared || r.Instance.Holds() {
		return Hold{} // its record tells, or what became of that
	}
	// The one that is not heard may hold it, until what it announced has run out.
	if r.Instance.DeadAfter == 0 {
		return Hold{Node: p.ID, why: why, Until: w.until}
	}
	if end := w.sharedAt + r.Instance.DeadAfter; end > v.now {
		return Hold{Node: p.ID, why: why, Until: min(end, w.until)}
	}
	return Hold{}
}
