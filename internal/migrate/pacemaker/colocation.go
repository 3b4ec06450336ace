package pacemaker

import (
	"cmp"
	"slices"

	"srr/internal/migrate"
)

// colocation places dependent relative to with.
type colocation struct {
	*element
	dependent, with         *resource
	dependentRole, withRole role
	score                   score
}

// colocations expands a constraint into pairs.
func (c *cluster) colocations(e *element) (all []colocation) {
	pair := func(dependents, with []*resource, dependentRole, withRole, scoreText string) {
		s, ok := parseScore(cmp.Or(scoreText, "0"))
		if !ok {
			c.refuseAll(e, e.Place, e.label()+": the score is not understood")
		}
		c.product(dependents, with, func(d, w *resource) {
			if !c.aboutFenceDevice(e, d, w) {
				all = append(all, colocation{e, d, w, parseRole(dependentRole), parseRole(withRole), s})
			}
		})
	}
	sets := c.sets(e)
	if len(sets) == 0 {
		pair(c.named(e, e.attr("rsc")), c.named(e, e.attr("with-rsc")), e.attr("rsc-role"), e.attr("with-rsc-role"), e.attr("score"))
	}
	for i, set := range sets {
		if isFalse(set.attr("require-all")) {
			c.refuseAll(e, set.Place, e.label()+": srrd cannot colocate with any one of several resources")
		}
		within, members := cmp.Or(set.attr("score"), e.attr("score")), slices.Clone(set.resources)
		if set.attr("ordering") == "listed" {
			slices.Reverse(members)
		}
		for k := 1; set.sequential && k < len(members); k++ {
			earlier := members[k-1 : k]
			if s, _ := parseScore(within); s < 0 {
				earlier = members[:k]
			}
			pair(members[k:k+1], earlier, set.attr("role"), set.attr("role"), within)
		}
		if i > 0 {
			pair(sets[i-1].resources, set.resources, sets[i-1].attr("role"), set.attr("role"), e.attr("score"))
		}
	}
	return all
}

// joins reports whether the colocation makes one unit of two.
func (co colocation) joins() bool {
	return co.score == infinity && !co.with.cloned() && !co.dependent.cloned()
}

func (c *cluster) colocate(co colocation) {
	u, together := co.dependent.unit, co.dependent.unit == co.with.unit
	mandatory := co.score == infinity || co.score == -infinity
	byNode := cmp.Or(co.attr("node-attribute"), "#uname") == "#uname"
	switch {
	case co.score == 0:
		c.Add(migrate.Ignored, co.Place, "%s has the score 0", co.label())
	case mandatory && !byNode:
		u.refuse(co.Place, "%s colocates by the node attribute %s", co.label(), clip(co.attr("node-attribute")))
	case mandatory && !co.plainRoles():
		u.refuse(co.Place, "%s is about instances that are not promoted, and srrd places only the promoted one", co.label())
	case co.score == infinity:
		co.require()
	case co.score == -infinity:
		c.apart = append(c.apart, co)
	case co.score > 0 && together:
		u.notes.Add(migrate.Needless, co.Place, "%s: %s and %s are in one group", co.label(), co.dependent, co.with)
	case co.score > 0 && co.with.cloned() && !co.dependent.cloned():
		u.liked = appendNew(u.liked, co.with.top())
	case co.score > 0 && !co.dependent.cloned():
		c.attracted = append(c.attracted, co)
	case co.score > 0 && !co.with.cloned() && co.influences():
		co.with.unit.liked = appendNew(co.with.unit.liked, co.dependent.top())
	case co.score < 0 && !together && byNode && co.plainRoles() && !co.with.cloned():
		u.shunned = appendNew(u.shunned, co.with)
		u.changed(co.Place, "%s becomes avoid, whatever its score: %s moves away from %s whenever another node can run it", co.label(), co.dependent, co.with)
	default:
		co.noteLoss()
	}
}

// influences reports whether a failure of the dependent moves what it is colocated with.
func (co colocation) influences() bool {
	if influence := co.attr("influence"); influence != "" {
		return !isFalse(influence)
	}
	return co.dependent.meta.flag(true, "critical")
}

func (co colocation) noteLoss() {
	co.dependent.unit.leftOut(co.Place, "%s: the optional colocation of %s with %s has no effect on placement", co.label(), co.dependent, co.with)
}

// plainRoles reports whether the colocation is about the instances that srrd places.
func (co colocation) plainRoles() bool {
	fits := func(r *resource, wanted role) bool { return wanted == anyRole || wanted == promoted && r.promotable() }
	return fits(co.dependent, co.dependentRole) && fits(co.with, co.withRole) &&
		(!co.dependent.promotable() || co.dependentRole == promoted || co.with.cloned())
}

// require applies a mandatory colocation.
func (co colocation) require() {
	u := co.dependent.unit
	for _, r := range co.dependent.members {
		r.needs = appendNew(r.needs, co.with.members...)
		if influence := co.attr("influence"); influence != "" {
			r.loose = isFalse(influence)
		}
	}
	switch {
	case co.with.cloned():
		u.clones = appendNew(u.clones, co.with.top())
	case co.dependent.cloned():
		u.refuse(co.Place, "%s: the clone runs only where %s does", co.label(), co.with)
	case co.with.promotable() && co.withRole == anyRole:
		u.changed(co.Place, "%s: %s runs only where %s is promoted, not with any instance", co.label(), co.dependent, co.with)
	}
}

// keepApart refuses the dependent of each mandatory anti-colocation, unless the two have no node in common.
func (c *cluster) keepApart() {
	for _, co := range c.apart {
		u, other := co.dependent.unit, co.with.unit
		if u == other || len(other.nodes) == 0 || slices.ContainsFunc(u.nodes, func(n *node) bool { return slices.Contains(other.nodes, n) }) {
			u.refuse(co.Place, "%s: %s must never run with %s, and avoid lets two services share the last node; give the constraint a finite score, or the two different nodes",
				co.label(), co.dependent, co.with)
		} else {
			u.notes.Add(migrate.Needless, co.Place, "%s: %s and %s have no node in common", co.label(), co.dependent, co.with)
		}
	}
}

// resolveAvoidance turns the optional anti-colocations among the imported units into avoid, which allows no cycles.
func (c *cluster) resolveAvoidance() {
	for _, u := range c.units {
		u.avoid = nil
	}
	for _, u := range c.imported() {
		for _, r := range u.shunned {
			if r.unit.imported() && !reaches(r.unit, u, func(v *unit) []*unit { return v.avoid }) {
				u.avoid = appendNew(u.avoid, r.unit)
			} else {
				u.leftOut(r.Place, "%s does not avoid %s, which is not imported or avoids it in turn", u.name, r)
			}
		}
	}
}
