package pacemaker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"srr/internal/agent/ocf"
)

// A clone without roles becomes no service. What Pacemaker placed by it gets a guard for each of its primitives: a check
// that runs on all nodes, and ranks them.

// guard is the check of a cloned primitive.
type guard struct {
	of       *resource
	required bool // the group never starts where the check is down
}

// defaultGuardInterval is that of a clone without a monitor.
const defaultGuardInterval = 10 * time.Second

// neededClones returns the clones, and those without which they do not run on a node.
func neededClones(clones []*resource) []*resource {
	all := slices.Clone(clones)
	for i := 0; i < len(all); i++ {
		all = appendNew(all, all[i].unit.clones...)
	}
	return all
}

// findEvacuating finds the clones whose failure makes Pacemaker move everything off the node.
func (c *cluster) findEvacuating() {
	evacuates := func(op operation) bool {
		policy := strings.ToLower(op.settings.text("on-fail"))
		return op.recurs() && (policy == "standby" || policy == "fence" && c.fencingEnabled())
	}
	for _, r := range c.primitives {
		if r.cloned() && slices.ContainsFunc(c.operationsOf(r), evacuates) && !r.stopped {
			c.evacuating = appendNew(c.evacuating, r.top())
		}
	}
}

// guardsOf returns the guards that a unit needs.
func (c *cluster) guardsOf(u *unit) (all []guard) {
	required := neededClones(u.clones)
	for _, clone := range appendNew(slices.Clone(required), neededClones(slices.Concat(u.liked, c.evacuating))...) {
		for _, r := range clone.unit.members() {
			// Without failure_score, the monitor of ping always succeeds.
			neverFails := r.isPing() && r.parameters.text("failure_score") == ""
			placesNothing := r.stopped && !u.stopped() || r.unit.refused()
			if !neverFails && !placesNothing {
				all = append(all, guard{r, slices.Contains(required, clone)})
			}
		}
	}
	return all
}

func (u *unit) stopped() bool {
	return !slices.ContainsFunc(u.members(), func(r *resource) bool { return !r.stopped })
}

// addGuards puts each guard on an address, or else on a service of its own. An address comes first, because a service
// without one keeps its group on a node whose srrd hangs.
func (c *cluster) addGuards(u *unit) {
	for _, g := range c.guardsOf(u) {
		if g.of.isPing() {
			u.refuse(g.of.Place, "it leaves a node on which %s fails by its failure_score, and srrd would keep it there; use a location rule on the attribute instead", g.of)
			return
		}
		if !c.spend(len(u.services)) {
			return
		}
		s := find(u.services, func(s *service) bool {
			return s.address != "" && s.guard == nil && !s.from.loose && s.from.stopped == u.stopped()
		})
		if s == nil {
			s = c.newGuardService(u, g.of)
		}
		s.guard = &g
		c.takeGuardCheck(s)
		verdict := "prefers the nodes"
		if g.required {
			verdict = "starts only on nodes"
		}
		u.changed(g.of.Place, "%s checks the clone %s on every node: it %s where that check is up, and leaves a node where it fails, unless it fails on all", s.name, g.of, verdict)
	}
}

func (c *cluster) newGuardService(u *unit, cloned *resource) *service {
	standIn := &resource{
		element: cloned.element, id: cloned.id, unit: u, stopped: u.stopped(),
		class: cloned.class, provider: cloned.provider, kind: cloned.kind,
	}
	return c.newService(standIn, cloned.id+"-check")
}

// takeGuardCheck makes the check of a service from the monitor of the clone that it guards.
func (c *cluster) takeGuardCheck(s *service) {
	r, u := s.guard.of, s.from.unit
	monitor := c.monitorOf(r, u)
	s.interval = cmp.Or(monitor.interval, defaultGuardInterval)
	s.checkTimeout = cmp.Or(monitor.timeout, pacemakerTimeout)
	if r.isUnit() {
		s.checkCommand = r.statusCommand()
		return
	}
	parameters := ocf.Parameters{}
	for _, v := range r.parameters.sorted() {
		if v.secret() {
			s.withhold(r, v, "the command of its check, as OCF_RESKEY_"+clip(v.name))
		} else {
			parameters[v.name] = v.text
		}
	}
	if monitor.level != "" {
		parameters[checkLevel] = monitor.level
	}
	s.checkCommand = ocf.Name(r.agent()).MonitorCommand(r.id, parameters, s.interval, s.checkTimeout)
}

// statusCommand asks whether a resource of the classes systemd, service and lsb runs, as Pacemaker does.
func (r *resource) statusCommand() []string {
	const scriptOrUnit = `if [ -x "/etc/init.d/$0" ]; then exec "/etc/init.d/$0" status; fi; exec systemctl is-active -- "$0"`
	switch {
	case r.class == "service":
		return []string{"/bin/sh", "-c", scriptOrUnit, r.kind}
	case r.class == "lsb" && strings.HasPrefix(r.kind, "/"):
		return []string{r.kind, "status"}
	case r.class == "lsb":
		return []string{"/etc/init.d/" + r.kind, "status"}
	}
	return []string{"/usr/bin/env", "systemctl", "is-active", "--", r.unitName()}
}
