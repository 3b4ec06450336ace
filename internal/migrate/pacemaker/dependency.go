package pacemaker

import "slices"

func dependencies(s *service) []*service { return s.dependsOn }

// linkServices turns the order of resources into depends-on.
func (c *cluster) linkServices(u *unit) {
	link := func(r, first *resource, unlessCycle bool) {
		for _, s := range r.services {
			for _, t := range first.services {
				if s != t && (!unlessCycle || c.spend(len(u.services)) && !reaches(t, s, dependencies)) {
					s.dependsOn = appendNew(s.dependsOn, t)
				}
			}
		}
	}
	// A mirror that mounts takes the place of its Filesystem. What lay between DRBD and the Filesystem now precedes both,
	// and still follows whatever preceded DRBD.
	for _, r := range u.members() {
		for _, drbd := range slices.Clone(r.after) {
			if drbd.isDRBD() {
				r.after = appendNew(r.after, drbd.after...)
			}
		}
	}
	for _, onDRBD := range []bool{false, true} {
		for _, r := range u.members() {
			for _, first := range r.after {
				if first.isDRBD() == onDRBD {
					link(r, first, onDRBD && slices.ContainsFunc(first.services, func(s *service) bool { return s.from != first }))
				}
			}
		}
	}
	for _, s := range u.services {
		if !c.spend(len(s.dependsOn)*len(u.services)/8) || len(s.dependsOn) == 0 {
			continue
		}
		if slices.ContainsFunc(s.dependsOn, func(t *service) bool { return reaches(t, s, dependencies) }) {
			u.refuse(s.from.Place, "the order constraints of %s form a cycle", s.from)
			return
		}
	}
	for _, s := range u.services {
		c.dropImplied(s)
	}
}

// dropImplied removes the dependencies that follow from others, since a service can have only a few.
func (c *cluster) dropImplied(s *service) {
	direct := slices.Clone(s.dependsOn)
	if !c.spend(len(direct) * (len(direct) - 1) * len(s.from.unit.services) / 8) {
		return
	}
	s.dependsOn = slices.DeleteFunc(s.dependsOn, func(t *service) bool {
		return slices.ContainsFunc(direct, func(other *service) bool { return other != t && reaches(other, t, dependencies) })
	})
}

// markManual keeps srrd from starting what is stopped in Pacemaker, and a group that lacks a password.
func (u *unit) markManual() {
	incomplete := slices.ContainsFunc(u.services, func(s *service) bool { return len(s.passwords) > 0 })
	for _, s := range u.services {
		s.manual = incomplete || s.from.stopped
		if s.from.stopped {
			u.changed(s.from.Place, "%s is stopped, or needs a stopped resource, so it gets activate: manual; to run it, remove that key, and any critical: false", s.from)
		}
	}
}

// markOptional finds the members whose failure does not move the group. Those that a critical member needs are critical.
func (u *unit) markOptional() {
	running := slices.ContainsFunc(u.services, func(s *service) bool { return !s.from.stopped })
	if len(u.services) == 1 || !running {
		return
	}
	var critical []*service
	for _, s := range u.services {
		follows := slices.ContainsFunc(s.from.needs, func(r *resource) bool { return r.unit == u })
		s.optional = s.from.stopped || s.from.loose && follows
		if !s.optional {
			critical = append(critical, s)
		}
	}
	for ; len(critical) > 0; critical = critical[1:] {
		needed := slices.Clone(critical[0].dependsOn)
		for _, r := range critical[0].from.needs {
			needed = append(needed, r.services...)
		}
		for _, s := range needed {
			if s.optional && s.from.unit == u && !s.from.stopped {
				s.optional = false
				critical = append(critical, s)
				u.changed(s.from.Place, "%s is critical, because the critical member %s needs it", s.from, critical[0].from)
			}
		}
	}
}
