package property

import (
	"fmt"

	"srr/internal/service"
	"srr/sim/host"
)

// registry models an external service registry: `publish` writes the host into it and `stop` clears it, at the latest
// when they return.
type registry struct {
	entries map[string]entry
}

type entry struct {
	by        *host.Host // the last writer
	published bool
}

func (r *registry) see(e *host.Effect) string {
	if e.Kind != host.CallEnded || e.Call.Kill {
		return ""
	}
	switch {
	case e.Call.Primitive == service.Stop:
		r.entries[e.Service] = entry{e.Host, false}
	case e.Call.Primitive == service.Publish && e.Result.Outcome == service.OK:
		r.entries[e.Service] = entry{e.Host, true}
	}
	return ""
}

// lastWord is L13: the registry names the serving host, whatever the order of `start` and `stop` on different hosts. A
// `stop` on an unreachable host is exempt, since the others cannot know of it.
func (r *registry) lastWord(c *calm) (bad []string) {
	for _, u := range c.world.Units() {
		for _, s := range c.world.Members(u) {
			on := c.runsOn(s)
			if !s.Primitives[service.Publish] || len(on) != 1 || !on[0].Awake() || !s.Resource() && !on[0].Announces(s.Name) {
				continue
			}
			h, last := on[0], r.entries[s.Name]
			if last.by == h && last.published || last.by != nil && last.by != h && (!last.by.Awake() || !h.Router.Reaches(last.by.ID)) {
				continue
			}
			bad = append(bad, fmt.Sprintf("%s serves %s, and %s had the last word outside", h.Name, s.Name, last))
		}
	}
	return bad
}

func (e entry) String() string {
	switch {
	case e.by == nil:
		return "nobody"
	case e.published:
		return "publish of " + e.by.Name
	}
	return "stop of " + e.by.Name
}
