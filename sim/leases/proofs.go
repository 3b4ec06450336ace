package leases

import (
	"time"

	"srr/internal/lease"
)

// mounts is the ground truth of units that require fencing. Like a mount, such a unit does not end with its lease, but
// only by a stop or with the power of its host.
type mounts struct {
	inBoot    map[mount]int  // host.boots when the unit was started there
	resting   map[mount]bool // the host does not want the unit for now
	takeovers int            // from a host that has not stopped the unit
	pauses    int            // beyond the lease
}

type mount struct {
	unit string
	host *host
}

func (m *mounts) has(at mount) bool { return at.host.on && m.inBoot[at] == at.host.boots }

// planProofs adds paused holders and planned stops to a schedule with fencing. The devices are not repaired at its end,
// so the former holders must then prove their stops themselves.
func (w *world) planProofs() {
	w.planFencing()
	w.fencing.mounts = &mounts{inBoot: map[mount]int{}, resting: map[mount]bool{}}
	names := w.truth.names()
	for range 1 + w.random.IntN(8) {
		name := names[w.random.IntN(len(names))]
		w.at(w.between(commissioned, fencingEnds-4*length), func() {
			switch h := w.fencing.granted[name].host; {
			case h == nil:
			case w.random.IntN(3) == 0:
				h.process(h.life, func() { h.unmount(name) })
			default:
				h.pauseWithClock(w.between(length, 4*length))
			}
		})
	}
}

// pauseWithClock pauses a host as a hypervisor does: when it resumes, its leases still appear to be valid.
func (h *host) pauseWithClock(d time.Duration) {
	w := h.world
	if w.now() < h.frozen {
		return
	}
	w.logf("%s is paused with its clock for %v", h.name, d)
	w.fencing.mounts.pauses++
	life := h.life
	h.frozen = w.now() + d
	w.at(h.frozen, func() {
		if h.life == life && h.frozen == w.now() {
			h.boot += d
			w.fencing.restarted = w.now() // it also overestimates its lockouts
		}
	})
}

// requireFencing configures a new srrd, whose probes find what is mounted.
func (h *host) requireFencing() {
	var services []string
	for _, u := range h.world.truth.units {
		if u.wants(h) {
			services = append(services, u.services...)
		}
	}
	h.fencer.manager.RequireFencing(h.clock(), services)
	h.fencer.manager.SetHostFacts(h.clock(), lease.HostFacts{Host: h.name})
}

// reportMounts passes the wanted and the stopped units to the manager.
func (h *host) reportMounts() {
	m := h.world.fencing.mounts
	wants := map[string]lease.Want{}
	stopped := map[string]bool{}
	for name, u := range h.world.truth.units {
		at := mount{unit: name, host: h}
		if u.wants(h) && (m.has(at) || !m.resting[at]) {
			wants[name] = lease.Want{Services: u.services, Free: true}
		}
		for _, s := range u.services {
			stopped[s] = !m.has(at)
		}
	}
	h.fencer.manager.SetStopped(stopped)
	h.fencer.manager.Set(h.clock(), wants)
}

// followLease mounts a unit whose lease is held, and checks the exclusion. Otherwise a stop begins, which may fail.
func (h *host) followLease(c *lease.Change) {
	w := h.world
	m := w.fencing.mounts
	here := mount{unit: c.Unit, host: h}
	switch {
	case c.Status.Held && !m.has(here):
		for _, other := range w.hosts {
			there := mount{unit: c.Unit, host: other}
			if m.has(there) {
				w.fail("mounted-twice", "%s starts %s, which %s has not stopped", h.name, c.Unit, other.name)
			}
			if m.inBoot[there] != 0 && !other.on {
				m.takeovers++
			}
			delete(m.inBoot, there)
		}
		m.inBoot[here] = h.boots
	case !c.Status.Held && m.has(here) && !w.calm && w.random.IntN(4) > 0:
		life := h.life
		w.at(w.now()+w.between(0, length), func() { h.process(life, func() { h.unmount(c.Unit) }) })
	}
}

// unmount is a verified stop. One host of each unit does not want it again, so that only its word frees the others.
func (h *host) unmount(name string) {
	w := h.world
	m := w.fencing.mounts
	at := mount{unit: name, host: h}
	u := w.truth.units[name]
	w.logf("%s has stopped %s", h.name, name)
	delete(m.inBoot, at)
	u.runs[h.index] = running{}
	if w.fencing.granted[name].host == h {
		w.fencing.granted[name] = grant{}
	}
	m.resting[at] = true
	h.reportMounts()
	if h.index != u.hosts[0] {
		w.at(w.now()+w.between(0, length), func() {
			m.resting[at] = false
			h.process(h.life, h.reportMounts)
		})
	}
}

// mayOperate reports whether an agent with a renewed lockout still runs, and checks that its target has renewed nothing
// meanwhile. A frozen srrd cannot kill its agent.
func (f *fencer) mayOperate(r *lease.AgentRun, a attempt) bool {
	h := f.host
	if h.fencer != f || h.voter == nil || !f.manager.AwaitsAgent(r.ID) {
		return false
	}
	isAutomaticOff := r.Action == lease.ActionOff && f.manual[r.Node] == nil
	if isAutomaticOff && h.frozen < a.from {
		h.world.checkAttempt(a)
	}
	return true
}
