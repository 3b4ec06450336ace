package property

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"srr/internal/service"
	"srr/sim/host"
)

// HealthyWithin is how long an address may take to find a healthy node: a check on the holder, and a precheck on
// each other node.
const HealthyWithin = 45 * time.Second

// HealthyHolder is L14: at rest the holder of an address with a ranking check is healthy if any eligible node is, and
// checks alone never leave the address without a holder. It draws anew which checks fail. Call check after
// HealthyWithin.
func (w *Watch) HealthyHolder() (check func()) {
	c := w.calm
	random := rand.New(rand.NewPCG(uint64(w.world.Queue.Now()), 14))
	var checks []func()
	for _, u := range w.world.Units() {
		s := w.world.Members(u)[0]
		if !s.Ranked || !c.ofCore(u) || len(c.runsOn(s)) != 1 {
			continue
		}
		var healthy []*host.Host
		for _, h := range c.core {
			if h.Spec(s.Name) == nil || !h.Awake() {
				continue
			}
			how := host.Down
			if random.IntN(3) == 0 {
				how, healthy = host.Works, append(healthy, h)
			}
			_ = h.Behave(s.Name, service.Check, how) // it is configured there
		}
		checks = append(checks, func() {
			if on := c.runsOn(s); len(on) != 1 || healthy != nil && !slices.Contains(healthy, on[0]) {
				w.Fail(w.world.Queue.Now(), "L14 healthy holder", fmt.Sprintf("%s runs on %s, and its check is up on %s (%s)", s.Name, names(on), names(healthy), c.where(s.Name)))
			}
		})
	}
	return func() {
		for _, check := range checks {
			check()
		}
	}
}

// Recover lets the checks succeed again that HealthyHolder has made fail.
func (w *Watch) Recover() (check func()) {
	for _, h := range w.calm.core {
		for _, s := range h.Services() {
			if s.Ranked {
				_ = h.Behave(s.Name, service.Check, host.Works)
			}
		}
	}
	return func() {}
}
