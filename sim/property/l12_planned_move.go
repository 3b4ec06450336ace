package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
)

// MoveWithin bounds a planned move in the calm: two primitives, and the flooding of their results.
const MoveWithin = 20 * time.Second

// moves is L12: a planned move ends on its target. During an overlapping move the addresses are always announced.
type moves struct {
	*calm
	to map[service.Unit]*host.Host
}

// Moves moves every unit that the core runs to another host of the core. Call check after MoveWithin.
func (w *Watch) Moves() (check func()) {
	m := &moves{w.calm, map[service.Unit]*host.Host{}}
	for _, u := range w.world.Units() {
		m.begin(u)
	}
	w.properties = append(w.properties, named{"L12 planned move", m})
	return func() {
		w.properties = w.properties[:len(w.properties)-1]
		for _, u := range w.world.Units() {
			if target := m.to[u]; target != nil {
				m.check(w, u, target)
			}
		}
		for _, text := range w.registry.lastWord(m.calm) {
			w.Fail(w.world.Queue.Now(), "L13 last word", text)
		}
	}
}

// begin sends the move to the target itself, which may refuse it with a reason.
func (m *moves) begin(u service.Unit) {
	if !m.ofCore(u) {
		return
	}
	for _, h := range m.core {
		if !m.configured(h, u) || !h.Awake() || len(m.missing(h, u)) == 0 {
			continue
		}
		if _, err := h.Do(node.Command{Verb: node.Move, Unit: u, Node: h.ID, Author: "op"}); err == nil {
			m.to[u] = h
		}
		return
	}
}

func (m *moves) see(e *host.Effect) string {
	if e.Kind == host.Said && e.Event.Kind == node.EventState && e.Event.To == service.Started {
		m.arrived(e.Host, e.Host.Spec(e.Event.Subject))
	}
	if e.Kind != host.AddressWithdrawn {
		return ""
	}
	u := e.Host.Spec(e.Service).Unit()
	if to := m.to[u]; to != nil && overlaps(e.Host, u) && overlaps(to, u) && !to.Announces(e.Service) {
		return fmt.Sprintf("%s withdraws %s before %s announces it", e.Host.Name, e.Service, to.Name)
	}
	return ""
}

// arrived ends the move of a unit with anti-affinity, which leaves its target again if an avoided service follows it.
func (m *moves) arrived(h *host.Host, s *service.Spec) {
	if s != nil && m.to[s.Unit()] == h && slices.ContainsFunc(m.world.Members(s.Unit()), func(s *service.Spec) bool { return len(s.Avoid) > 0 }) {
		delete(m.to, s.Unit())
	}
}

func (m *moves) check(w *Watch, u service.Unit, target *host.Host) {
	if missing := m.missing(target, u); len(missing) > 0 && !m.lacksVoters(u) {
		w.Fail(m.world.Queue.Now(), "L12 planned move", fmt.Sprintf("%s was moved to %s, where %s does not run (%s)",
			u, target.Name, missing[0].Name, m.where(missing[0].Name)))
	}
	for _, s := range m.world.Members(u) {
		for _, h := range m.core {
			if s.Overlap && h != target && startedOn(h, s.Name) {
				w.Fail(m.world.Queue.Now(), "L12 planned move", fmt.Sprintf("%s was moved to %s, and runs on %s still", s.Name, target.Name, h.Name))
			}
		}
	}
}

// missing are the members of a unit that do not run on a host.
func (c *calm) missing(h *host.Host, u service.Unit) (missing []*service.Spec) {
	for _, s := range c.world.Members(u) {
		if s.Primitives[service.Start] && !h.Runs(s.Name) || !s.Resource() && !h.Announces(s.Name) {
			missing = append(missing, s)
		}
	}
	return missing
}

func (c *calm) configured(h *host.Host, u service.Unit) bool {
	for _, s := range c.world.Members(u) {
		if h.Spec(s.Name) == nil {
			return false
		}
	}
	return true
}

// ofCore reports whether all reachable hosts that could run the unit are in the core.
func (c *calm) ofCore(u service.Unit) bool {
	for _, h := range c.world.Hosts {
		if c.configured(h, u) && c.reachesCore(h) && !c.inCore(h) {
			return false
		}
	}
	return true
}

func (c *calm) inCore(h *host.Host) bool {
	return slices.Contains(c.core, h)
}
