package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/service"
	"srr/sim/host"
)

// SilenceWithin bounds the failover from a permanently dead srrd: dead_after, during which its services count as held,
// and a start.
func (w *Watch) SilenceWithin() time.Duration {
	return 7*time.Second + w.world.Tolerance() + 15*time.Second
}

// Silence is the other half of R2, and of S8: the services of a silent node are free after its dead_after. It kills
// srrd on the busiest host of the core, without a restart. Call check after SilenceWithin.
func (w *Watch) Silence() (check func()) {
	c := w.calm
	silent := c.busiest()
	if silent == nil || len(c.core) < 2 {
		return func() {}
	}
	var units []service.Unit
	for _, u := range w.world.Units() {
		if c.configured(silent, u) && len(c.missing(silent, u)) == 0 && c.ofCore(u) && c.elsewhere(silent, u) && c.endsBySilence(u) {
			units = append(units, u)
		}
	}
	silent.Kill(-1)
	return func() {
		for _, u := range units {
			if !slices.ContainsFunc(c.core, func(h *host.Host) bool { return h != silent && c.configured(h, u) && len(c.missing(h, u)) == 0 }) {
				w.Fail(w.world.Queue.Now(), "R2 silence ends", fmt.Sprintf("%s ran on %s, whose srrd died, and runs nowhere else (%s)",
					u, silent.Name, c.where(w.world.Members(u)[0].Name)))
			}
		}
		silent.StartDaemon()
	}
}

// busiest returns the host of the core that runs the most services; nil if none runs any.
func (c *calm) busiest() (busiest *host.Host) {
	most := 0
	for _, h := range c.core {
		if n := c.carries(h); h.Awake() && n > most {
			busiest, most = h, n
		}
	}
	return busiest
}

// endsBySilence reports whether every member of a unit is released some time after its node falls silent.
func (c *calm) endsBySilence(u service.Unit) bool {
	return !slices.ContainsFunc(c.world.Members(u), func(s *service.Spec) bool {
		return s.DeadAfter == 0 || s.Release != service.ReleaseAddress
	})
}
