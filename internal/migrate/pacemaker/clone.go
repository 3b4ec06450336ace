package pacemaker

import (
	"cmp"
	"slices"
	"strings"

	"srr/internal/agent/ocf"
)

// clusterAgents need Corosync or Pacemaker themselves, or coordinate their instances through them.
const clusterAgents = "controld o2cb lvmlockd clvm clvmd cmirrord CTDB attribute ClusterMon SysInfo SystemHealth HealthCPU HealthIOWait " +
	"HealthSMART ifspeed ethmonitor NodeUtilization storage-mon azure-events azure-events-az booth-site drbd-attr " +
	"pgsqlms galera rabbitmq-cluster rabbitmq-server-ha ag SAPHana SAPHanaController SAPHanaTopology SAPHanaFilesystem"

// checkAgent refuses a primitive that srrd cannot run in any form.
func (r *resource) checkAgent() {
	switch {
	case r.isOCF("remote"):
		r.unit.refuse(r.Place, "%s is a remote node, and srrd has none: imported services run only on the servers", r)
	case r.isOCF(clusterAgents) || r.isOCF("ping pingd") && !r.cloned():
		r.unit.refuse(r.Place, "the agent %s of %s works only with Pacemaker", clip(r.agent()), r)
	case r.isOCF("Filesystem") && among(r.parameters.text("fstype"), "gfs gfs2 ocfs2"):
		r.unit.refuse(r.Place, "%s is a cluster file system, which needs a lock manager", r)
	case r.class != "ocf" && !r.isUnit():
		r.unit.refuse(r.Place, "%s has the class %s, and srrd runs OCF agents and systemd units", r, clip(r.class))
	}
}

// confineClones finds the clones that must run with something that has one node. Pacemaker runs one instance of such a
// clone, and moves both when it fails, so it is a member like any other.
func (c *cluster) confineClones(colocations []colocation) {
	for again := true; again && c.spend(len(colocations)); {
		again = false
		for _, co := range colocations {
			hasOneNode := !co.with.cloned() && (!co.with.promotable() || co.withRole == promoted)
			if co.score == infinity && co.dependent.cloned() && hasOneNode {
				co.confine()
				again = true
			}
		}
	}
}

func (co colocation) confine() {
	u, clone := co.dependent.unit, co.dependent.top()
	clone.confined = true
	u.changed(co.Place, "%s: the clone %s runs only with %s, so it becomes a member of that group, which srrd starts and stops", co.label(), clone, co.with)
	if clone.meta.flag(false, "globally-unique") {
		u.refuse(clone.Place, "the instances of %s differ (globally-unique)", clone)
	}
	if clone.meta.text("clone-max") == "0" {
		u.refuse(clone.Place, "%s has no instances (clone-max)", clone)
	}
}

// leaveClone accounts for a clone without roles. It becomes no service: the operator runs its program on every node.
func (c *cluster) leaveClone(u *unit) {
	clone := u.tops[0]
	if clone.meta.flag(false, "globally-unique") {
		u.refuse(clone.Place, "the instances of the clone differ (globally-unique)")
	}
	if most, set := parseScore(clone.meta.text("clone-max")); set && int(most) < len(u.nodes) {
		u.refuse(clone.Place, "the clone runs on only %d of its %d nodes (clone-max)", most, len(u.nodes))
	}
	where := list(names(u.nodes))
	for _, r := range u.members() {
		switch {
		case ocf.Name(r.agent()).Storage() || r.isOCF("IPaddr IPaddr2 IPv6addr"):
			u.refuse(r.Place, "%s uses storage or an address on several nodes at once", r)
		case r.stopped:
			u.leftOut(r.Place, "%s is a clone, and is stopped", r)
		case r.isPing():
			u.leftOut(r.Place, "%s: location rules that read its attribute become weights, which run ping with their own timing", r)
		case r.isUnit():
			u.leftOut(r.Place, "%s is a clone, which srrd neither starts nor restarts: enable the unit %s on %s", r, clip(r.unitName()), where)
		default:
			u.leftOut(r.Place, "%s is a clone, which srrd neither starts nor restarts: run the program of %s from a systemd unit on %s, such that the agent's monitor finds it",
				r, clip(r.agent()), where)
		}
	}
}

// checkPromotable refuses a promotable clone that is more than one agent with one promoted instance.
func (c *cluster) checkPromotable(r *resource) {
	u, clone := r.unit, r.top()
	most := cmp.Or(clone.meta.text("promoted-max"), clone.meta.text("master-max"), "1")
	switch {
	case most != "1" && r.isDRBD():
		u.refuse(clone.Place, "%s is dual-primary DRBD (promoted-max), and a mirror has one primary", clone)
	case most != "1":
		u.refuse(clone.Place, "%s does not have exactly one promoted instance (promoted-max)", clone)
	case len(clone.members) > 1 || r.class != "ocf":
		u.refuse(clone.Place, "%s is not a single OCF agent, and nothing else can be promotable", clone)
	case clone.meta.flag(false, "globally-unique"):
		u.refuse(clone.Place, "the instances of %s differ (globally-unique)", clone)
	case r.isDRBD():
	case !r.isOCF("pgsql mysql redis"):
		u.changed(r.Place, "%s is not among the promotable agents that srrd is tested with: it must not hold an election in notify, or call crm_resource", clip(r.agent()))
	}
	if r.isDRBD() {
		return
	}
	u.changed(r.Place, "%s: the agent's promotion score decides before the preferences, and permanent node attributes of the agent start empty", r)
	if most, set := parseScore(clone.meta.text("clone-max")); set && int(most) < len(u.nodes) {
		u.refuse(clone.Place, "%s runs on only %d of its %d nodes (clone-max)", clone, most, len(u.nodes))
	}
}

// refuseUsersOfClones refuses the units that follow a refused clone.
func (c *cluster) refuseUsersOfClones() {
	for again := true; again; {
		again = false
		for _, u := range c.units {
			if clone := find(slices.Concat(u.clones, u.liked), func(r *resource) bool { return r.unit.refused() }); clone != nil && !u.refused() {
				u.refuse(clone.Place, "it runs with %s, which is refused", clone)
				again = true
			}
		}
	}
}

// followClones keeps a unit off the nodes that its clones do not run on.
func (u *unit) followClones() {
	for _, clone := range neededClones(u.clones) {
		u.nodes = slices.DeleteFunc(u.nodes, func(n *node) bool { return !slices.Contains(clone.unit.nodes, n) })
		if len(u.nodes) == 0 && !clone.unit.refused() {
			u.refuse(clone.Place, "it must run with %s, and has no node in common with it", clone)
		}
	}
}

// unitName is the systemd unit of a resource of the classes systemd, service and lsb.
func (r *resource) unitName() string {
	if i := strings.LastIndexByte(r.kind, '.'); i >= 0 && among(r.kind[i+1:], "service socket mount timer path target automount swap") {
		return r.kind
	}
	return r.kind + ".service"
}
