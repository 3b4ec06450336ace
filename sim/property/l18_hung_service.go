package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/service"
	"srr/sim/host"
)

// HungServiceWithin is how long HungService lasts: the failure of the check, and 10 s.
func (w *Watch) HungServiceWithin() time.Duration {
	const checkFails = 14 * time.Second // one interval and one timeout
	return checkFails + 10*time.Second + 4*w.world.Tolerance()
}

// HungService is L18: a service that is released by its address fails over although its restart and its stop hang. Call
// check after HungServiceWithin.
func (w *Watch) HungService() (check func()) {
	c := w.calm
	s := c.overloadable()
	agesOut := w.world.Queue.Now()+w.HungServiceWithin() >= time.Hour // these runs do not refresh LSAs
	if s == nil || agesOut || s.Release != service.ReleaseAddress || !s.Primitives[service.Start] {
		return func() {}
	}
	h := c.announcers(s)[0]
	if c.another(h, s.Unit()) == nil {
		return func() {}
	}
	hang := map[service.Primitive]host.Behaviour{service.Check: host.Hangs, service.Restart: host.Blocks, service.Stop: host.Blocks}
	for p, b := range hang {
		_ = h.Behave(s.Name, p, b) // it is configured there
	}
	return func() {
		if on := c.announcers(s); len(on) != 1 || slices.Contains(on, h) {
			w.Fail(w.world.Queue.Now(), "L18 a hung service fails over",
				fmt.Sprintf("%s hangs on %s, and is announced on %s (%s)", s.Name, h.Name, names(on), c.where(s.Name)))
		}
	}
}
