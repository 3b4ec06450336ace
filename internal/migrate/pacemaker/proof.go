package pacemaker

import (
	"fmt"
	"slices"
	"strings"
)

// requireFencing gives fencing: required to the shared storage that Pacemaker started only after STONITH. All nodes of
// the unit need a device, since there would be no failover from a node without one.
func (c *cluster) requireFencing(u *unit) {
	if !c.fencingEnabled() || len(u.nodes) < 2 {
		return
	}
	s := find(u.services, func(s *service) bool { return s.isSharedDisk() && s.waitedForFencing() })
	if s == nil {
		return
	}
	if lacking := slices.DeleteFunc(slices.Clone(u.nodes), c.hasFenceDevice); len(lacking) > 0 {
		u.changed(s.from.Place, "%s fails over when its lease ends, because no fence device is imported for %s: "+
			"a watchdog does not stop a paused guest, so on virtual machines add devices and fencing: required",
			u.name, list(names(lacking)))
		return
	}
	u.fenced = s
	u.changed(s.from.Place, "%s gets fencing: required, and no other device, level or SBD replaces a fence device that "+
		"fails or is not verified: there is then no failover until srrctl confirm-stopped", u.name)
}

// waitedForFencing reports whether the resource, or one that starts before it, required fencing. That is the default.
func (s *service) waitedForFencing() bool {
	return slices.ContainsFunc(s.from.unit.services, func(t *service) bool {
		exempt := t.onlyGuards() || among(strings.ToLower(t.from.meta.text("requires")), "quorum nothing")
		return !exempt && reaches(s, t, dependencies)
	})
}

func (c *cluster) hasFenceDevice(n *node) bool {
	return slices.ContainsFunc(c.fencing, func(f fenceEntry) bool { return f.node == n })
}

// verificationSteps verify the devices on which a failover depends.
func (c *cluster) verificationSteps(pacemakerRuns bool) []step {
	var nodes []*node
	for _, u := range c.imported() {
		if u.fenced != nil {
			nodes = appendNew(nodes, u.nodes...)
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	var commands []string
	for i, n := range nodes {
		other := nodes[(i+1)%len(nodes)]
		commands = append(commands, fmt.Sprintf("srrctl fence %s && srrctl fence %[1]s --on    # on %s", n.name, other.name))
	}
	text := "Verify the fence devices, or what has fencing: required cannot fail over. This cuts the power: " +
		"take one node at a time, and wait until it votes again"
	if pacemakerRuns {
		text += ". First stop Pacemaker there, which moves its resources, and start it again afterwards"
	}
	return []step{newStep(text+":", commands...)}
}
