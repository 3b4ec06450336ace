// Package timeline tells what happened to the services of a cluster. A Recorder derives failovers, moves and outages from
// the snapshots of one node, for its journal. Every node records all that it sees, so a dead one leaves no gap. Merge
// combines the journals into one entry for each incident. The package reads no clock and does no I/O.
package timeline

import (
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/status/diagnosis"
)

const (
	// outageAfter is how long a service must be down for that to be recorded before it ends.
	outageAfter = 5 * time.Second
	// shortestOutage is the shortest interruption that is recorded if the service stays on its node, and fails on no other.
	shortestOutage = time.Second
)

// Recorder follows the services. The zero value is ready to use.
type Recorder struct {
	services map[string]*tracked
}

// tracked is a service that has been served.
type tracked struct {
	holder holder // when it was last served
	// The rest describes the present interruption.
	downSince      time.Time
	cause          cause
	setback        string    // the first failure on another node
	stopping, gone time.Time // when the holder was first seen stopping, and stopped
	recorded       bool      // as an outage
	// In these cases the service may have been served all along.
	withoutQuorum bool // this node has had no quorum, and has seen no start since
	holderSilent  bool // srrd on the holder has been silent, and has reported no stop since
}

// holder is the node that serves a service. It is zero for an anycast service.
type holder struct {
	id          routerid.ID
	name        string
	claim       uint64
	incarnation uint64
	failures    []failure // the earlier ones on all nodes, which are no cause
}

// Observe returns the events that a snapshot completes.
func (r *Recorder) Observe(s *api.Snapshot) (events []api.Event) {
	if diagnosis.Blind(s) {
		r.services = nil
		return nil
	}
	before := r.services
	r.services = make(map[string]*tracked, len(s.Services))
	c := newCauses(s)
	for i := range s.Services {
		svc := &s.Services[i]
		t, e := before[svc.Name].follow(c, svc)
		if t != nil {
			r.services[svc.Name] = t
		}
		if e.Kind != "" {
			e.Time = s.At
			e.Node = s.Node
			e.Service = svc.Name
			events = append(events, e)
		}
	}
	return events
}

// follow returns the next state of a service, and its event if the kind of that is set. t is nil until it is served.
func (t *tracked) follow(c *causes, svc *api.Service) (*tracked, api.Event) {
	now := c.snapshot.At
	serves := svc.Served.Yes()
	switch {
	case t == nil && serves:
		return &tracked{holder: c.holderOf(svc)}, api.Event{}
	case t == nil || svc.Served == nil:
		return nil, api.Event{}
	case svc.Served.Cause == api.CauseStopped && t.recorded:
		return nil, t.event(api.EventOutageOver, now)
	case svc.Served.Cause == api.CauseStopped:
		return nil, api.Event{}
	case serves:
		return t.served(c, svc)
	}
	t.noteLeaving(c, svc)
	t.noteSight(c, svc)
	// A service whose srrd is detached or silent is not presumed to be down.
	isDown := svc.Served.Answer == api.AnswerNo || svc.Why == api.WhyNotHeard || svc.Why == api.WhyNoQuorum
	if isDown && t.downSince.IsZero() {
		t.downSince = now
	}
	if !isDown || t.recorded || now.Sub(t.downSince) < outageAfter {
		return t, api.Event{}
	}
	t.recorded = true
	return t, t.event(api.EventOutage, now)
}

// served ends an interruption, if there was one.
func (t *tracked) served(c *causes, svc *api.Service) (*tracked, api.Event) {
	now := c.snapshot.At
	next := c.holderOf(svc)
	var e api.Event
	switch old := svc.On(t.holder.id); {
	case t.wasOutOfSight(&next, c.snapshot.RouterID):
		if t.recorded {
			e = api.Event{Kind: api.EventOutageWithdrawn, Reason: api.EventOutageWithdrawn, Origin: t.holder.name, Detail: "it is served on " + next.name}
		}
	case next.id == t.holder.id:
		isWorthTelling := now.Sub(t.downSince) >= shortestOutage || t.setback != ""
		if !t.downSince.IsZero() && isWorthTelling {
			e = t.event(api.EventOutageOver, now)
		}
	case old != nil && old.Runs() && old.LastKnown.IsZero(): // It runs twice, and the move is open.
		t.noteLeaving(c, svc)
		return t, e
	default:
		t.noteLeaving(c, svc)
		t.cause = t.cause.afterMove(old, &t.holder, &next)
		e = t.event(api.EventMove, now)
		if t.cause.rank > rankPlanned {
			e.Kind = api.EventFailover
		}
		e.Target = next.name
		e.Claim = next.claim
	}
	*t = tracked{holder: next}
	return t, e
}

// noteSight follows whether this node can tell that the service is down.
func (t *tracked) noteSight(c *causes, svc *api.Service) {
	t.withoutQuorum = svc.Why == api.WhyNoQuorum || t.withoutQuorum && svc.Why != api.WhyChanging
	n, old := c.nodes[t.holder.id], svc.On(t.holder.id)
	switch {
	case n == nil:
	case n.State == api.NodeSilent:
		t.holderSilent = true
	case n.State == api.NodeDown, old != nil && old.LastKnown.IsZero() && !old.Runs():
		t.holderSilent = false
	}
}

// wasOutOfSight reports whether this node knows of no interruption, now that next serves.
func (t *tracked) wasOutOfSight(next *holder, self routerid.ID) bool {
	hasContinued := next.id == t.holder.id && next.claim == t.holder.claim
	return t.holderSilent && hasContinued || t.withoutQuorum && next.id != self
}

// noteLeaving keeps the best explanation so far, and the progress of the holder's stop.
func (t *tracked) noteLeaving(c *causes, svc *api.Service) {
	if found := c.of(svc, &t.holder); found.rank > t.cause.rank {
		t.cause = found
	}
	if t.setback == "" && t.holder.id != 0 {
		t.setback = setback(svc, &t.holder)
	}
	switch old := svc.On(t.holder.id); {
	case old == nil || !old.LastKnown.IsZero():
	case old.Word() == "stopping" && t.stopping.IsZero():
		t.stopping = c.snapshot.At
	case !old.Occupies() && t.gone.IsZero():
		t.gone = c.snapshot.At
	}
}

func (t *tracked) event(kind string, now time.Time) api.Event {
	e := api.Event{Kind: kind, Reason: kind, Origin: t.holder.name, Detail: t.cause.text}
	if t.setback != "" {
		e.Detail += "; " + t.setback
	}
	if !t.downSince.IsZero() {
		e.TookSeconds = now.Sub(t.downSince).Round(time.Millisecond).Seconds()
	}
	if !t.stopping.IsZero() && t.gone.After(t.stopping) {
		e.StopSeconds = t.gone.Sub(t.stopping).Round(time.Millisecond).Seconds()
	}
	return e
}
