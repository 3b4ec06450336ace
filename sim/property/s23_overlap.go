package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
)

// overlap is S23, for units that may run twice in a planned move: the holder does not yield before its successor has
// started, and the overlap is bounded. S6 checks that no other node starts beside a holder.
type overlap struct {
	*truth
	watch   *Watch
	started map[unitOn]time.Duration // when a member was last seen to be started
}

type unitOn struct {
	host *host.Host
	unit service.Unit
}

func (p *overlap) see(e *host.Effect) string {
	if e.Kind != host.Said || e.Event.Kind != node.EventState {
		return ""
	}
	s := e.Host.Spec(e.Event.Subject)
	if s == nil || !s.Overlap || e.Event.From != service.Started && e.Event.To != service.Started {
		return ""
	}
	p.started[unitOn{e.Host, s.Unit()}] = e.At
	if e.Event.From == service.Starting {
		p.bound(e.Host, s)
	}
	if e.Event.Reason == service.Outranked && e.Host.Announces(s.Name) && p.stopsEarly(e.Host, s.Unit()) {
		return fmt.Sprintf("%s stops %s for %s, although nobody else has started it", e.Host.Name, s.Name, e.Event.Detail)
	}
	return ""
}

// stopsEarly reports whether all hosts allow the overlap, and no other host has the unit started, or had a moment ago.
func (p *overlap) stopsEarly(h *host.Host, u service.Unit) bool {
	if !p.quiet() || maintained(h) || p.stoodStill(h) {
		return false
	}
	for _, o := range p.world.Hosts {
		for _, s := range p.world.Members(u) {
			if o == h || o.Spec(s.Name) == nil {
				continue
			}
			if since, reached := h.Router.ReachedSince(o.ID); reached && p.world.Queue.Now() < since+p.slack() {
				return false // A host that comes back is reached before its old records are gone (seeds 301 and 566).
			}
			at, ever := p.started[unitOn{o, u}]
			if !overlaps(o, u) || ever && p.world.Queue.Now() < at+p.slack() || o.Announces(s.Name) || startedOn(o, s.Name) || p.stoodStill(o) {
				return false
			}
		}
	}
	return overlaps(h, u)
}

// bound rechecks a started service when any overlap must be over, allowing for the other members, the first check, the
// draining of connections and the announcement.
func (p *overlap) bound(h *host.Host, s *service.Spec) {
	since, mine := p.world.Queue.Now(), p.held[h][s.Name]
	within := 15 * time.Second
	for _, m := range p.world.Members(s.Unit()) {
		within += m.DrainFor + 2*m.Timeout[service.Start]
	}
	for _, o := range p.world.Hosts {
		theirs := p.held[o][s.Name]
		if o == h || theirs == nil || !startedOn(o, s.Name) {
			continue
		}
		p.world.Queue.After(within, func() {
			same := p.held[o][s.Name] == theirs && (mine == nil || p.held[h][s.Name] == mine)
			if same && p.servesSince(h, s, since) && p.servesSince(o, s, since) && p.mutual(h, o, since) {
				p.watch.Fail(p.world.Queue.Now(), "S23 overlap", fmt.Sprintf("%s runs on %s and %s since %.3f", s.Name, o.Name, h.Name, since.Seconds()))
			}
		})
	}
}

// servesSince reports whether the service has been started and undisturbed since then, on a host that may act.
func (p *overlap) servesSince(h *host.Host, s *service.Spec, since time.Duration) bool {
	at, stood := h.StoodStill()
	return h.Awake() && startedOn(h, s.Name) && !maintained(h) && h.Core().Self().GateOpen &&
		max(p.began[h], p.world.Disturbed()) < since && (!stood || at < since) && !p.world.LostPast(h)
}

func startedOn(h *host.Host, name string) bool {
	if h.Core() == nil {
		return false
	}
	state, _ := h.Core().State(name)
	return state == service.Started
}

// overlaps reports whether the configuration of a host allows it for all members of a unit.
func overlaps(h *host.Host, u service.Unit) bool {
	return !slices.ContainsFunc(h.Services(), func(s service.Spec) bool { return s.Unit() == u && !s.Overlap })
}

// handsOver is the only excuse for a start beside a holder: both hosts allow it, and the holder has advertised the
// handover.
func (t *truth) handsOver(holder, next *host.Host, s *service.Spec) bool {
	x := t.held[holder][s.Name]
	return x != nil && x.handsOver && overlaps(holder, s.Unit()) && overlaps(next, s.Unit())
}
