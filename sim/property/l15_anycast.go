package property

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
	"srr/sim/host"
	"srr/sim/script"
)

// anycastAtRest is L15, for each partition. Healthy, undrained instances announce. Unhealthy or drained ones announce
// exactly when fewer than the minimum of others serve. No instance announces beside a singleton.
type anycastAtRest struct {
	*truth
	watch   *Watch
	settles map[string]time.Duration // when the last start, call or route change of a service has had all its effects
}

const (
	anycastAtRestName = "L15 anycast at rest"
	startSettles      = 75 * time.Second // a check may be down for a minute, plus the tolerance, after a start or restart
	callSettles       = 12 * time.Second // until the next check
)

func (p *anycastAtRest) see(e *host.Effect) string {
	name := startBegins(e)
	if e.Kind == host.CallBegan && e.Call.Primitive == service.Restart {
		name = e.Service
	}
	if name != "" && p.world.Anycast(name) {
		p.settles[name] = e.At + startSettles + p.world.Tolerance()
	} else if e.Service != "" && p.world.Anycast(e.Service) {
		p.settles[e.Service] = max(p.settles[e.Service], e.At+callSettles)
	}
	return ""
}

// step schedules a check for when the cluster is at rest, unless another command follows.
func (p *anycastAtRest) step(script.Step) {
	at := p.world.Queue.Now()
	if len(p.settles) == 0 {
		return
	}
	p.world.Queue.After(startSettles+10*time.Second, func() {
		now := p.world.Queue.Now()
		if p.world.Stepped() != at || p.watch.calm != nil || !p.quiet() || now < p.daemonChanged+detachFor+callSettles {
			return
		}
		for _, text := range p.check(nil) {
			p.watch.Fail(now, anycastAtRestName, text)
		}
	})
}

func (p *anycastAtRest) check(*calm) (bad []string) {
	for _, h := range p.world.Hosts {
		for _, s := range h.Services() {
			if s.Anycast == 0 || p.world.Queue.Now() < p.settles[s.Name] || !joined(h) {
				continue
			}
			if text := p.wrong(h, s.Name); text != "" {
				bad = append(bad, fmt.Sprintf("%s on %s %s (%s)", s.Name, h.Name, text, (&calm{truth: p.truth}).where(s.Name)))
			}
		}
	}
	return bad
}

// wrong describes how the route of an instance differs from the rule, or returns "".
func (p *anycastAtRest) wrong(h *host.Host, name string) string {
	others, announces := p.partition(h, name), h.Announces(name)
	if slices.ContainsFunc(append(others, h), func(o *host.Host) bool {
		return o.Paused() || p.stoodStill(o) || p.world.LostPast(o) || !o.DiskWorks() || o.Awake() && !joined(o)
	}) {
		return ""
	}
	var verified, possible []*host.Host // a check that is unknown or flaps leaves open whether an instance serves
	mixed := false
	for _, o := range others {
		switch health := o.Health(name); {
		case isSingleton(o, name) && announces && o.Announces(name) && !maintained(h) && !maintained(o):
			return "is announced beside the singleton on " + o.Name
		case isSingleton(o, name):
			mixed = true
		case o.Announces(name) && health == service.Up:
			verified, possible = append(verified, o), append(possible, o)
		case o.Announces(name) && health == service.Unknown:
			possible = append(possible, o)
		}
	}
	least, health := h.Spec(name).Anycast, h.Health(name)
	yields := health == service.Down || nodeFlag(h, medium.Drained) && !maintained(h)
	switch {
	case mixed:
	case announces && yields && len(verified) >= least:
		return "is unhealthy or drained, and announced although it is served on " + names(verified)
	case announces || !p.couldAnnounce(h, name):
	case len(possible) < least:
		return fmt.Sprintf("is not announced, although it is served on %s and the minimum is %d", names(possible), least)
	case !nodeFlag(h, medium.Drained) && (health == service.Up || !startedOn(h, name)):
		return "is not announced, although it is neither unhealthy nor drained"
	}
	return ""
}

// couldAnnounce reports whether neither an operator nor a fault other than its check keeps an instance from announcing.
func (p *anycastAtRest) couldAnnounce(h *host.Host, name string) bool {
	s := h.Spec(name)
	if h.HasFaultyPrimitive(name) || h.RefusesAddress(name) || nodeFlag(h, medium.DrainHard) || intent(h, s.Unit()).Kind == medium.IntentStopped {
		return false
	}
	state, _ := h.Core().State(name)
	if maintained(h) {
		return state == service.Started && (h.Runs(name) || !s.Primitives[service.Start])
	}
	if state == service.Starting && p.awaitsSilentSingleton(h, name) {
		return false
	}
	return state == service.Stopped || state == service.Starting || state == service.Started
}

// awaitsSilentSingleton reports whether a host waits for another one, whose srrd has died before a reload made the
// service anycast there.
func (p *anycastAtRest) awaitsSilentSingleton(h *host.Host, name string) bool {
	return slices.ContainsFunc(p.world.Hosts, func(o *host.Host) bool {
		peer := h.Core().Others().Node(o.ID)
		return o.Core() == nil && p.world.Switched(o, name) > p.ended[o] && peer != nil && h.Core().Others().Hold(peer, name).Blocked()
	})
}
