package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/service"
	"srr/sim/host"
)

// TakeoverWithin bounds the failover after a node dies in the calm: failure detection, reorigination of LSAs, lease
// expiry, and the start.
func (w *Watch) TakeoverWithin() time.Duration {
	t := w.world.Timers
	return t.Detect() + t.LSInterval + w.world.Lease()*11/10 + 10*time.Second
}

// Takeover is L4: the stale LSAs of a dead node do not delay a failover. It powers off the busiest host of the core.
// Call check after TakeoverWithin.
func (w *Watch) Takeover() (check func()) {
	c := w.calm
	victim := c.busiest()
	if victim == nil || len(c.core) < 2 {
		return func() {}
	}
	var units []service.Unit
	for _, u := range w.world.Units() {
		if c.configured(victim, u) && len(c.missing(victim, u)) == 0 && c.ofCore(u) && c.elsewhere(victim, u) {
			units = append(units, u)
		}
	}
	leaves := w.leaves(victim)
	w.verdicts.beforeLoss(victim)
	victim.PowerOff()
	w.victim = victim
	return func() {
		leaves()
		for _, u := range units {
			if c.lacksVoters(u) {
				continue
			}
			if !slices.ContainsFunc(c.core, func(h *host.Host) bool { return c.configured(h, u) && len(c.missing(h, u)) == 0 }) {
				w.Fail(w.world.Queue.Now(), "L4 takeover", fmt.Sprintf("%s ran on %s, which died, and runs nowhere (%s)",
					u, victim.Name, c.where(w.world.Members(u)[0].Name)))
			}
		}
	}
}

// carries counts the services that run on a host.
func (c *calm) carries(h *host.Host) (n int) {
	for _, s := range h.Services() {
		if h.Runs(s.Name) || h.Announces(s.Name) {
			n++
		}
	}
	return n
}

// elsewhere reports whether another host of the core has the unit.
func (c *calm) elsewhere(victim *host.Host, u service.Unit) bool {
	return slices.ContainsFunc(c.core, func(h *host.Host) bool {
		return h != victim && c.configured(h, u) && h.Router.HasNeighbor()
	})
}
