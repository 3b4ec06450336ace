package property

import (
	"fmt"

	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
)

// noDoubleStart is S6: no service is started while another reachable node holds it, unless that node hands it over in a
// move that may overlap, or both are anycast.
type noDoubleStart struct{ *truth }

func (p *noDoubleStart) see(e *host.Effect) string {
	name := startBegins(e)
	if name == "" {
		return ""
	}
	s := e.Host.Spec(name)
	for _, o := range p.world.Hosts {
		if o == e.Host || o.Spec(name) == nil || p.handsOver(o, e.Host, s) {
			continue
		}
		since, held := p.holds(o, s)
		if held && !p.siblings(e.Host, o, name, since) && p.knows(e.Host, o, name, since) && !p.excused(e.Host, o) && !p.world.Lied(o, name) {
			return fmt.Sprintf("%s starts %s while %s holds it since %.3f", e.Host.Name, name, o.Name, since.Seconds())
		}
	}
	return ""
}

// startBegins names the service that an instance begins to hold: its start is called, or it has no such primitive and
// becomes started. Announcing an address again after a temporary withdrawal is not a start.
func startBegins(e *host.Effect) (name string) {
	switch {
	case e.Kind == host.CallBegan && e.Call.Primitive == service.Start && !e.Call.Kill:
		return e.Service
	case e.Kind == host.Said && e.Event.Kind == node.EventState && e.Event.From == service.Starting && e.Event.To == service.Started:
		if s := e.Host.Spec(e.Event.Subject); s != nil && !s.Primitives[service.Start] {
			return s.Name
		}
	}
	return ""
}

// excused reports whether a broken assumption explains a double start: a machine that was just paused acts on stale
// knowledge (ClocksRun), and one that lost its incarnation is ignored by the others (KnownPast).
func (p *noDoubleStart) excused(m, o *host.Host) bool {
	return p.stoodStill(m) || p.stoodStill(o) || p.world.LostPast(o)
}
