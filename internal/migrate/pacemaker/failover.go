package pacemaker

import (
	"cmp"
	"slices"
)

// A group is refused if it would stay where it is, and look healthy, after a failure on which Pacemaker moves it.

// refuseLostFailovers finds those groups, other than the users of a refused clone.
func (c *cluster) refuseLostFailovers() {
	for _, co := range c.attracted {
		c.loseAttraction(co)
	}
	strategy := c.properties["node-health-strategy"]
	reporter := find(c.primitives, func(r *resource) bool { return r.isOCF(healthAgents) && !r.stopped })
	if reporter == nil || cmp.Or(strategy.text, "none") == "none" {
		return
	}
	for _, u := range c.units {
		moved := slices.ContainsFunc(u.members(), func(r *resource) bool { return !r.meta.flag(false, "allow-unhealthy-nodes") })
		if moved && !u.tops[0].cloned() {
			u.refuse(strategy.Place, "it leaves a node that %s reports as unhealthy, and srrd would keep it there; remove node-health-strategy, and add weights for what the agent tests", reporter)
		}
	}
}

// healthAgents set the node attributes that node-health-strategy reads.
const healthAgents = "HealthCPU HealthIOWait HealthSMART SysInfo SystemHealth storage-mon azure-events-az"

// loseAttraction accounts for an optional colocation of two groups.
func (c *cluster) loseAttraction(co colocation) {
	u := co.dependent.unit
	isRunning := !u.stopped() && !co.with.unit.stopped()
	canMeet := slices.ContainsFunc(u.nodes, func(n *node) bool { return slices.Contains(co.with.unit.nodes, n) })
	if isRunning && canMeet && len(u.nodes) > 1 && co.score > u.stickiness() {
		u.refuse(co.Place, "%s: %s follows a failover of %s, and srrd would leave it behind; give the constraint the score INFINITY, or remove it", co.label(), co.dependent, co.with)
		return
	}
	co.noteLoss()
}
