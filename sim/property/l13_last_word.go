package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/service"
	"srr/sim/host"
)

// registry models an external service registry: `publish` writes the host into it and `stop` clears it, at the latest
// when they return. The entries of services with publish-every also suffer writes that no node notices: a delayed one
// of the previous holder after each takeover, and one by a third party.
type registry struct {
	watch     *Watch
	entries   map[string]entry
	publisher map[string]*host.Host // the last one
}

const (
	writeDelay = 2 * time.Second // of the previous holder's write, after the first of the next holder
	repairLate = 6 * time.Second // the time in which that write is repaired
	callTime   = time.Second     // of `publish`, at most
)

type entry struct {
	by        *host.Host // the last writer
	published bool
	stray     string        // describes a write that no node notices
	repairBy  time.Duration // of such a write, with publish-every
}

func (r *registry) see(e *host.Effect) string {
	if e.Kind != host.CallEnded || e.Call.Kill {
		return ""
	}
	var every time.Duration
	if s := e.Host.Spec(e.Service); s != nil {
		every = s.PublishEvery
	}
	switch {
	case e.Call.Primitive == service.Stop:
		r.entries[e.Service] = entry{by: e.Host, repairBy: e.At + every + callTime}
	case e.Call.Primitive == service.Publish && e.Result.Outcome == service.OK:
		r.entries[e.Service] = entry{by: e.Host, published: true, repairBy: e.At + every + callTime}
		if old, name := r.publisher[e.Service], e.Service; every != 0 && old != nil && old != e.Host {
			r.watch.world.Queue.After(writeDelay, func() { r.strayWrite(name, "a delayed publish of "+old.Name, repairLate) })
		}
		r.publisher[e.Service] = e.Host
	}
	return ""
}

func (r *registry) strayWrite(name, what string, within time.Duration) {
	r.entries[name] = entry{stray: what, repairBy: r.watch.world.Queue.Now() + within}
}

// overwrite lets a third party write the entries of the services with publish-every, which must be repaired within one
// period. That period must fit into the calm.
func (r *registry) overwrite(c *calm) {
	for _, u := range c.world.Units() {
		for _, s := range c.world.Members(u) {
			if s.PublishEvery == 0 {
				continue
			}
			r.strayWrite(s.Name, "a third party", s.PublishEvery+callTime)
			c.world.Queue.After(s.PublishEvery+callTime, func() {
				if text := r.wrongEntry(c, s); text != "" {
					r.watch.Fail(c.world.Queue.Now(), "L13 last word", text)
				}
			})
		}
	}
}

// lastWord is L13: the registry names the serving host, whatever the order of `start` and `stop` on different hosts. A
// `stop` on an unreachable host is exempt without publish-every, since the others cannot know of it.
func (r *registry) lastWord(c *calm) (bad []string) {
	for _, u := range c.world.Units() {
		for _, s := range c.world.Members(u) {
			if text := r.wrongEntry(c, s); text != "" {
				bad = append(bad, text)
			}
		}
	}
	return bad
}

func (r *registry) wrongEntry(c *calm, s *service.Spec) string {
	on := c.runsOn(s)
	if !s.Primitives[service.Publish] || len(on) != 1 || !on[0].Awake() || !s.Resource() && !on[0].Announces(s.Name) {
		return ""
	}
	h, last := on[0], r.entries[s.Name]
	unnoticed := last.stray != "" || last.by != nil && last.by != h && (!last.by.Awake() || !h.Router.Reaches(last.by.ID))
	switch {
	case last.by == h && last.published:
		return ""
	case s.PublishEvery != 0 && (!slices.Contains(c.core, h) || maintained(h)): // it may have suspended its calls
		return ""
	case unnoticed && (s.PublishEvery == 0 || c.world.Queue.Now() < last.repairBy):
		return ""
	}
	return fmt.Sprintf("%s serves %s, and %s had the last word outside", h.Name, s.Name, last)
}

func (e entry) String() string {
	switch {
	case e.stray != "":
		return e.stray
	case e.by == nil:
		return "nobody"
	case e.published:
		return "publish of " + e.by.Name
	}
	return "stop of " + e.by.Name
}
