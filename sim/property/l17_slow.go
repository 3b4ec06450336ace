package property

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/node"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

const slowName = "L17 slow is not dead"

// slowRestarts is the safety half of L17: while nothing else happens, timeouts of its check restart a started service
// at most once.
type slowRestarts struct {
	world    *script.World
	restarts map[attempt]time.Duration // the last restart for a timeout since the start
}

func (p *slowRestarts) see(e *host.Effect) string {
	if e.Kind != host.Said {
		return ""
	}
	a := attempt{e.Host, e.Event.Subject}
	if e.Event.Kind == node.EventState {
		delete(p.restarts, a)
	}
	if e.Event.Reason != service.Restarting || !strings.HasSuffix(e.Event.Detail, host.TimedOutText) {
		return ""
	}
	last, again := p.restarts[a]
	p.restarts[a] = e.At
	if again && last > p.world.Stepped() {
		return fmt.Sprintf("%s restarts %s again because its check times out", e.Host.Name, a.service)
	}
	return ""
}

// OverloadFor is how long Overload lasts: each host tries the service, and then it must be at rest for a while.
func (w *Watch) OverloadFor() time.Duration {
	var longest time.Duration
	for _, u := range w.world.Units() {
		ms := w.world.Members(u)
		if !mayOverload(ms) {
			continue
		}
		sum := overloadRest
		for _, h := range w.world.Hosts {
			if s := h.Spec(ms[0].Name); s != nil {
				sum += s.Timeout[service.Start] + 2*s.CheckInterval + 4*h.CheckTolerance() + overloadRest
			}
		}
		longest = max(longest, sum)
	}
	return longest
}

const overloadRest = 20 * time.Second

// Overload is the liveness half of L17: a service whose check times out on every host comes to rest on one of them,
// with its address announced, and no host remains failed for it. Call check after OverloadFor.
func (w *Watch) Overload() (check func()) {
	c := w.calm
	s := c.overloadable()
	if s == nil {
		return func() {}
	}
	for _, h := range c.core {
		if h.Spec(s.Name) != nil {
			_ = h.Behave(s.Name, service.Check, host.Hangs) // it is configured there
		}
	}
	var before []*host.Host
	w.world.Queue.After(w.OverloadFor()-overloadRest, func() { before = c.announcers(s) })
	return func() {
		fail := func(text string) {
			w.Fail(w.world.Queue.Now(), slowName, fmt.Sprintf("the check of %s times out everywhere, and %s (%s)", s.Name, text, c.where(s.Name)))
		}
		if on := c.announcers(s); len(on) != 1 || !slices.Equal(on, before) {
			fail(fmt.Sprintf("it is announced on %s, %v earlier on %s", names(on), overloadRest, names(before)))
		}
		for _, h := range c.core {
			if h.Spec(s.Name) == nil || !h.Awake() {
				continue
			}
			if state, _ := h.Core().State(s.Name); state == service.FailedReleased {
				fail(h.Name + " remains failed")
			}
		}
	}
}

// overloadable returns a service with an address that runs by itself on one host, and has no other fault.
func (c *calm) overloadable() *service.Spec {
	for _, u := range c.world.Units() {
		ms := c.world.Members(u)
		s := ms[0]
		if !mayOverload(ms) || !c.ofCore(u) || len(c.announcers(s)) != 1 {
			continue
		}
		if !slices.ContainsFunc(c.core, func(h *host.Host) bool { return !sound(h, s.Name) }) {
			return s
		}
	}
	return nil
}

// mayOverload reports whether a unit is a single service with an address, whose check causes restarts and failovers.
func mayOverload(members []*service.Spec) bool {
	s := members[0]
	return len(members) == 1 && s.HasCheck && !s.Ranked && !s.Leader && !s.Resource()
}

// sound reports whether nothing is wrong with a singleton service on a host, or the host lacks it.
func sound(h *host.Host, name string) bool {
	if h.Spec(name) == nil {
		return true
	}
	if !h.Awake() || h.Sick(name) || isAnycast(h, name) {
		return false
	}
	state, _ := h.Core().State(name)
	return state == service.Started || state == service.Stopped
}

// announcers returns the hosts of the core that announce a service.
func (c *calm) announcers(s *service.Spec) []*host.Host {
	return slices.DeleteFunc(slices.Clone(c.core), func(h *host.Host) bool { return !h.Announces(s.Name) })
}
