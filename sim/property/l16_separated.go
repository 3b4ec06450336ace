package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
)

const separatedName = "L16 anti-affinity"

// separated is L16: at rest a unit shares a host with a service that it avoids only if no other host could run it, or
// if an operator has moved it there.
func separated(c *calm) (bad []string) {
	for _, u := range c.world.Units() {
		if len(c.avoided(u)) == 0 || !c.ofCore(u) || c.lacksVoters(u) {
			continue
		}
		for _, h := range c.core {
			if c.another(h, u) == nil || !c.colocates(h, u) || !h.Awake() || intent(h, u).Kind == medium.IntentPrefer {
				continue
			}
			for _, o := range c.core {
				if c.configured(o, u) && !c.colocates(o, u) && c.sameDefinition(h, o, u) {
					bad = append(bad, fmt.Sprintf("%s runs on %s with a service that it avoids, although %s has none (%s)", u, h.Name, o.Name, c.where(c.world.Members(u)[0].Name)))
				}
			}
		}
	}
	return bad
}

// avoided returns the services that the members of a unit avoid.
func (t *truth) avoided(u service.Unit) (names []string) {
	for _, s := range t.world.Members(u) {
		names = append(names, s.Avoid...)
	}
	return names
}

// colocates reports whether a host runs a service that a unit avoids.
func (t *truth) colocates(h *host.Host, u service.Unit) bool {
	return slices.ContainsFunc(t.avoided(u), func(name string) bool { return answers(h, name) })
}

func (t *truth) sameDefinition(a, b *host.Host, u service.Unit) bool {
	return !slices.ContainsFunc(t.world.Members(u), func(s *service.Spec) bool { return a.Spec(s.Name).Digest != b.Spec(s.Name).Digest })
}

// ColocateWithin is the duration of Colocate and of Separate; 0 without anti-affinity.
func (w *Watch) ColocateWithin() time.Duration {
	if slices.ContainsFunc(w.world.Units(), func(u service.Unit) bool { return len(w.calm.avoided(u)) > 0 }) {
		return MoveWithin
	}
	return 0
}

// Colocate is the other half of L16: the avoided service never makes room. It moves a unit to the host of a service that
// the unit avoids. Call check after ColocateWithin.
func (w *Watch) Colocate() (check func()) {
	c := w.calm
	for _, u := range w.world.Units() {
		for _, name := range c.avoided(u) {
			for _, h := range c.core {
				if !answers(h, name) || !c.configured(h, u) || !c.ofCore(u) || !c.ofCore(w.world.Unit(name)) {
					continue
				}
				if _, err := h.Do(node.Command{Verb: node.Move, Unit: u, Node: h.ID, Author: "op"}); err != nil {
					continue
				}
				held := c.held[h][name]
				return func() {
					if c.held[h][name] != held {
						w.Fail(w.world.Queue.Now(), separatedName, fmt.Sprintf("%s was moved to %s, and %s has made room (%s)", u, h.Name, name, c.where(name)))
					}
					_, _ = h.Do(node.Command{Verb: node.Unmove, Unit: u, Author: "op"}) // refused if the move is over
				}
			}
		}
	}
	return func() {}
}

// Separate checks that the unit of Colocate has left again, now that its move has ended.
func (w *Watch) Separate() (check func()) {
	return func() {
		for _, text := range separated(w.calm) {
			w.Fail(w.world.Queue.Now(), separatedName, text)
		}
	}
}
