package property

import (
	"fmt"
	"time"

	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
)

// failStatic is S14: a failed check never removes the last holder. A silent node that still appears reachable counts as
// a possible holder (seed 358).
type failStatic struct {
	*truth
	out map[*host.Host]map[string]time.Duration // failed or not active, since when
}

func (p *failStatic) see(e *host.Effect) string {
	p.note(e)
	if e.Kind != host.Said || e.Event.Kind != node.EventState || e.Event.From != service.Started || e.Event.To != service.Stopping {
		return ""
	}
	if e.Event.Reason != service.CheckDown && e.Event.Reason != service.CheckUnknownLong {
		return ""
	}
	if !e.Host.Router.Running() {
		return "" // ospfd died while srrd was frozen, so srrd acts on its last notifications
	}
	for _, o := range p.world.Hosts {
		if o == e.Host || o.Spec(e.Event.Subject) == nil || !e.Host.Router.Reaches(o.ID) {
			continue
		}
		if since, silent := p.silent(o); silent && e.At < max(since, p.world.Disturbed())+p.world.Timers.Detect()+p.slack() {
			return ""
		}
		if s, ok := p.state(o, e.Event.Subject); ok && !p.knownToBeOut(e.Host, o, e.Event.Subject, s) {
			return ""
		}
	}
	return fmt.Sprintf("%s stops %s because of its check, although nobody else could run it", e.Host.Name, e.Event.Subject)
}

// silent reports whether a host sends no records, and since when: its srrd has exited, or its ospfd has, which counts
// as a network disturbance. A paused host cannot be recognised as silent.
func (p *failStatic) silent(h *host.Host) (since time.Duration, silent bool) {
	switch {
	case h.Core() != nil && !h.Awake():
		return p.world.Queue.Now(), true
	case !h.Awake():
		return p.ended[h], true
	}
	up := h.Core().Self().Medium
	return 0, !up
}

// note tracks since when an instance has been failed or inactive.
func (p *failStatic) note(e *host.Effect) {
	if e.Kind != host.Said || e.Event.Kind != node.EventState {
		return
	}
	if p.out[e.Host] == nil {
		p.out[e.Host] = map[string]time.Duration{}
	}
	if _, already := p.out[e.Host][e.Event.Subject]; e.Event.To.Active() && e.Event.To != service.FailedReleased {
		delete(p.out[e.Host], e.Event.Subject)
	} else if !already || e.Event.To == service.FailedReleased {
		p.out[e.Host][e.Event.Subject] = e.At
	}
}

// knownToBeOut reports whether an essential member of the unit has been failed or inactive on another host for so long
// that this host must know.
func (p *failStatic) knownToBeOut(m, other *host.Host, name string, there service.State) bool {
	since, out := p.out[other][name]
	if there.Active() {
		s := m.Spec(name)
		return out && (s.Critical || s.Group == "") && p.mutual(m, other, since)
	}
	return p.mutual(m, other, since)
}

// state is that of an instance on a host whose srrd runs.
func (p *failStatic) state(h *host.Host, name string) (service.State, bool) {
	if !h.Awake() {
		return 0, false
	}
	return h.Core().State(name)
}
