package property

import (
	"fmt"
	"slices"

	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// orderedRestart is S32: no service is kept or started while a direct or indirect dependency is being restarted.
type orderedRestart struct {
	world      *script.World
	restarting map[process]bool
}

func (p *orderedRestart) see(e *host.Effect) string {
	at := process{e.Host, e.Service}
	restart := e.Call.Primitive == service.Restart
	switch {
	case e.Kind == host.CallBegan && restart:
		p.restarting[at] = true
		for _, d := range e.Host.Services() {
			if needs(e.Host, &d, e.Service) && e.Host.Runs(d.Name) && !p.world.Lied(e.Host, d.Name) {
				return fmt.Sprintf("%s restarts %s under %s, which depends on it", e.Host.Name, e.Service, d.Name)
			}
		}
	case e.Kind == host.CallEnded && restart:
		delete(p.restarting, at)
	case e.Kind == host.DaemonEnded: // the next srrd does not wait for the call
		for _, s := range e.Host.Services() {
			delete(p.restarting, process{e.Host, s.Name})
		}
	case e.Kind == host.CallBegan && e.Call.Primitive == service.Start:
		for _, s := range e.Host.Services() {
			if p.restarting[process{e.Host, s.Name}] && needs(e.Host, e.Host.Spec(e.Service), s.Name) {
				return fmt.Sprintf("%s starts %s while it restarts its dependency %s", e.Host.Name, e.Service, s.Name)
			}
		}
	}
	return ""
}

// needs reports whether a service depends on another one, directly or indirectly.
func needs(h *host.Host, s *service.Spec, dependency string) bool {
	return s != nil && slices.ContainsFunc(s.DependsOn, func(d string) bool { return d == dependency || needs(h, h.Spec(d), dependency) })
}
