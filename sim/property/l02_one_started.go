package property

import (
	"fmt"
	"slices"

	"srr/internal/service"
	"srr/sim/host"
)

// oneStarted is L2: every unit that the core can run is started on exactly one
// node that the core reaches, and announced there.
func oneStarted(c *calm) (bad []string) {
	for _, u := range c.world.Units() {
		for _, s := range c.world.Members(u) {
			if c.canRun(s) {
				if text := c.notOne(s); text != "" {
					bad = append(bad, text)
				}
			}
		}
	}
	return bad
}

// canRun reports whether the service is configured on a host of the core, and can get its lease there.
func (c *calm) canRun(s *service.Spec) bool {
	if c.lacksVoters(s.Unit()) {
		return false
	}
	for _, h := range c.core {
		if h.Spec(s.Name) != nil {
			return true
		}
	}
	return false
}

func (c *calm) notOne(s *service.Spec) string {
	var reached []*host.Host
	for _, h := range c.runsOn(s) {
		if c.reachesCore(h) {
			reached = append(reached, h)
		}
	}
	reached = slices.DeleteFunc(slices.Clone(reached), func(h *host.Host) bool { return c.forgotten(h, reached) })
	if len(reached) == 0 && c.leftAlone(s) {
		return ""
	}
	if onlyAnycast(reached, s.Name) { // L15 checks their routes
		return ""
	}
	if len(reached) != 1 {
		return fmt.Sprintf("%s runs on %s (%s)", s.Name, names(reached), c.where(s.Name))
	}
	h := reached[0]
	if !s.Resource() && !h.Announces(s.Name) && h.Awake() && !h.RefusesAddress(s.Name) {
		return fmt.Sprintf("%s runs on %s, which does not announce it (%s)", s.Name, h.Name, c.where(s.Name))
	}
	return ""
}

// forgotten reports whether srrd on a host outside the core is silent, and the other holder of the service does not
// know of it because it has lost its state file (seed 21662).
func (c *calm) forgotten(h *host.Host, holders []*host.Host) bool {
	return !c.inCore(h) && !h.Awake() && slices.ContainsFunc(holders, func(m *host.Host) bool { return m.Awake() && c.forgot(m, h) })
}

// leftAlone reports whether the unit is held outside the core, where faults are not repaired, and the rules forbid a
// takeover. That is so if a non-critical member has failed or is inactive on that host only; if the host is in
// maintenance, where dead services are not restarted; or if the host waits for an operator to confirm that another one
// does not run the unit, and makes the others wait too (it alone missed the last record, or the confirmation given in
// the core covers only the records known there).
func (c *calm) leftAlone(s *service.Spec) bool {
	for _, h := range c.world.Hosts {
		if c.inCore(h) || !h.Awake() || !c.reachesCore(h) {
			continue
		}
		state, _ := h.Core().State(s.Name)
		if maintained(h) && state == service.Started || c.awaitsConfirmation(h, s.Unit()) {
			return true
		}
		if s.Group != "" && !s.Critical && c.runsCritical(h, s.Unit()) {
			return true
		}
	}
	return false
}

// awaitsConfirmation reports whether a host needs an operator to tell it whether another host holds a unit.
func (c *calm) awaitsConfirmation(h *host.Host, u service.Unit) bool {
	for _, p := range h.Core().Snapshot().Peers {
		for _, s := range c.world.Members(u) {
			if p.Unknown[s.Name].Why != "" && s.DeadAfter == 0 {
				return true
			}
		}
	}
	return false
}

// runsCritical reports whether every critical member of a group runs on a host.
func (c *calm) runsCritical(h *host.Host, u service.Unit) bool {
	missing := c.missing(h, u)
	for _, s := range missing {
		if s.Critical {
			return false
		}
	}
	return len(missing) < len(c.world.Members(u))
}

// lacksVoters reports whether the unit is strict and the core reaches no majority of the voters. A voter that cannot
// write does not count.
func (c *calm) lacksVoters(u service.Unit) bool {
	voters, there := c.world.Voters(), 0
	for _, h := range voters {
		if h.Awake() && h.Writes() && c.reachesCore(h) {
			there++
		}
	}
	return c.world.Strict(u) && there <= len(voters)/2
}

// reachesCore reports whether a host is in the core or reachable from it.
func (c *calm) reachesCore(h *host.Host) bool {
	for _, k := range c.core {
		if k == h || k.Router.Reaches(h.ID) {
			return true
		}
	}
	return false
}
