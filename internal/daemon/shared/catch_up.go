package shared

import (
	"context"
	"slices"

	"srr/internal/config"
	"srr/internal/routing/lan"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// A server that has just started activates its shared services once it knows that their definitions are the latest. If
// it reaches no member, it waits for join.alone-after, unless it is a survivor.

// isBehind reports whether a reachable member has a revision that this node lacks.
func isBehind(v *sharedconfig.View, others []sharedconfig.Status) bool {
	return slices.ContainsFunc(others, func(s sharedconfig.Status) bool {
		return s.Reachable && s.Head != history.ID{} && v.Entry(s.Head) == nil
	})
}

// hasAskedAll reports whether a node that has just started has tried every member, and has reached one.
func hasAskedAll(others []sharedconfig.Status) bool {
	reached := len(others) == 0
	for _, s := range others {
		if !s.Tried {
			return false
		}
		reached = reached || s.Reachable
	}
	return reached
}

// isSurvivor reports whether the other members are more likely down than out of reach: none responds although the gateway
// does, and no link to them lacks its carrier.
func (c *converger) isSurvivor(ctx context.Context, others []sharedconfig.Status) bool {
	cfg := c.host.Config()
	if cfg.Join.AloneAfterIsSet || slices.ContainsFunc(others, func(s sharedconfig.Status) bool { return !s.Tried }) {
		return false
	}
	joined := false
	_ = c.host.InLoop(ctx, func() { // It fails only when srrd exits.
		links, _ := c.host.Core().Others().Links()
		joined = !c.host.Core().Joining() && len(links.Full) > 0 && !links.LANOnly && !links.Estranged
	})
	return joined && lan.HaveCarrier(c.host.Interfaces, cfg.Links[cfg.Name])
}

// strictOf returns those of the services that run only with a lease.
func strictOf(c *config.Config, services map[string]bool) map[string]bool {
	units := config.StrictUnits(c.Services)
	strict := map[string]bool{}
	for i := range c.Services {
		if s := &c.Services[i]; services[s.Name] && units[s.Unit()] {
			strict[s.Name] = true
		}
	}
	return strict
}

// withheld returns api.Shared.Withheld. The wait is no outage while the node is still joining, and does not end for a
// definition that is known to be outdated. It is called in the loop.
func (s *Shared) withheld() (names []string) {
	if !s.catchingUp || s.host.Core().Joining() {
		return nil
	}
	outdated := s.progress.Load().outdated
	for name := range s.awaited {
		if s.host.Core().WantsActive(name) && !slices.Contains(outdated, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
