package property

import (
	"fmt"
	"time"

	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// linger is S26: a running anycast instance is stopped or restarted only after its route has been withdrawn for a
// second, in which the routers converge. A new srrd cannot know when its predecessor withdrew a route.
type linger struct {
	*truth
	withdrawn map[process]time.Duration
}

func (p *linger) see(e *host.Effect) string {
	h, name := e.Host, e.Service
	if e.Kind != host.AddressWithdrawn && e.Kind != host.CallBegan && e.Kind != host.ProcessEnded || !isAnycast(h, name) {
		return ""
	}
	key := process{h, name}
	switch {
	case e.Kind == host.AddressWithdrawn && h.Runs(name):
		p.withdrawn[key] = e.At
	case e.Kind == host.ProcessEnded:
		delete(p.withdrawn, key)
	case e.Kind != host.CallBegan || !h.Runs(name) || e.Call.Primitive != service.Stop && e.Call.Primitive != service.Restart:
	case e.At < p.world.Switched(h, name)+2*time.Second:
	case h.Announces(name):
		return fmt.Sprintf("%s calls %s of %s, which it announces", h.Name, e.Call.Primitive, name)
	default:
		if at, was := p.withdrawn[key]; was && at > p.began[h] && e.At < at+script.Shortest(time.Second)-handed {
			return fmt.Sprintf("%s calls %s of %s, %.3f s after it withdrew the route", h.Name, e.Call.Primitive, name, (e.At - at).Seconds())
		}
	}
	return ""
}
