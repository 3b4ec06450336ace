package pacemaker

import (
	"slices"
	"strings"
)

const (
	basePreference = 100
	preferenceStep = 10
	// pingWeight exceeds every difference of preferences.
	pingWeight = 1000
)

// markStopped finds the resources that Pacemaker keeps stopped, and those that need them.
func (c *cluster) markStopped() {
	neededBy := map[*resource][]*resource{}
	var queue []*resource
	for _, r := range c.primitives {
		for _, needed := range r.needs {
			neededBy[needed] = append(neededBy[needed], r)
		}
		if c.properties.flag(false, "stop-all-resources") || r.disabled() {
			r.stopped = true
			queue = append(queue, r)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		for _, r := range neededBy[queue[0]] {
			if !r.stopped {
				r.stopped = true
				queue = append(queue, r)
			}
		}
	}
}

func (r *resource) disabled() bool { return strings.EqualFold(r.meta.text("target-role"), "stopped") }

// mayRunOn applies Pacemaker's rule: a node with a negative score runs nothing.
func (c *cluster) mayRunOn(r *resource, n *node) bool {
	s, named := r.scores[n]
	return s >= 0 && (named || c.properties.flag(true, "symmetric-cluster")) && (len(r.exclusive) == 0 || r.exclusive[n])
}

// selectNodes finds the nodes that may run all members of a unit.
func (c *cluster) selectNodes(u *unit) {
	members := u.members()
	for _, n := range c.nodes {
		barred := slices.DeleteFunc(slices.Clone(members), func(r *resource) bool { return c.mayRunOn(r, n) })
		if len(barred) == 0 {
			u.nodes = append(u.nodes, n)
			continue
		}
		if len(barred) < len(members) {
			u.changed(barred[0].Place, "%s may not run %s, so it runs no part of the group", n.name, ids(barred))
		}
		if r := find(barred, func(r *resource) bool { return r.scores[n] < 0 && r.scores[n] > -infinity }); r != nil {
			u.changed(r.Place, "the negative score of %s on %s becomes a ban, which stickiness and colocations do not outweigh", r, n.name)
		}
	}
	if len(u.nodes) == 0 {
		u.refuse(u.tops[0].Place, "the location constraints leave no node that may run all of it")
	}
}

// rankNodes turns scores into preferences, which keep only their order, and stickiness into the choice of failback.
func (c *cluster) rankNodes(u *unit) {
	var levels []score
	for _, n := range u.nodes {
		levels = appendNew(levels, u.scores[n])
	}
	if len(levels) < 2 {
		return
	}
	slices.Sort(levels)
	stickiness, at := u.stickiness(), u.tops[0].Place
	stays := func(low score) bool { return low.plus(stickiness) >= levels[len(levels)-1] }
	u.sticky = stays(levels[0])
	for i := 1; i < len(levels) && !u.sticky; i++ {
		if levels[i-1].plus(stickiness) >= levels[i] {
			u.changed(at, "the stickiness of %s outweighs only some differences of its location scores: it now fails back to every better node", u.name)
			break
		}
	}
	if u.sticky && len(u.pings) > 0 {
		u.sticky = false
		u.leftOut(at, "the location scores of %s: with failback-delay: never its weights would not move it, so its nodes have equal preferences", u.name)
		return
	}
	u.preference = map[*node]int{}
	for _, n := range u.nodes {
		u.preference[n] = basePreference + preferenceStep*slices.Index(levels, u.scores[n])
	}
}

func (u *unit) stickiness() (sum score) {
	for _, r := range u.members() {
		s, _ := parseScore(r.meta.text("resource-stickiness"))
		if !r.stopped {
			sum = sum.plus(s)
		}
	}
	return sum
}
