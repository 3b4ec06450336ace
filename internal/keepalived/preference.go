package keepalived

import (
	"maps"
	"slices"
)

// prefer turns priorities into preferences. srrd has no nopreempt, but a service does not move between nodes of equal
// preference. So all nodes get the same preference if none of them ever preempted, which includes the case that only
// the higher of two nodes has nopreempt.
func (c *cluster) prefer(u *unit) {
	u.preference, u.weights = map[*node]int{}, map[*node][]track{}
	nopreempt := map[*node]*Statement{}
	for _, n := range c.nodes {
		for k, i := range u.instances(n) {
			if k == 0 {
				u.preference[n] = i.priority
			} else if i.priority != u.preference[n] {
				c.add(Changed, i.Place, "a group has one preference: priority %d of its first member is used, not %d, which may prefer another node", u.preference[n], i.priority)
			}
			if i.nopreempt != nil { // A group of keepalived waits for its last member.
				nopreempt[n] = i.nopreempt
			}
		}
		u.weights[n] = c.weighted(u.instances(n))
	}
	lowest, preempts := slices.Min(slices.Collect(maps.Values(u.preference))), len(nopreempt) == 0
	for n, p := range u.preference {
		preempts = preempts || nopreempt[n] == nil && p > lowest
	}
	for n, s := range nopreempt {
		switch {
		case !preempts:
			c.add(Changed, s.Place, "nopreempt: all nodes get preference %d, so the service stays where it is, and may begin on or fail over to any of them", defaultPriority)
		case u.preference[n] > lowest || len(u.weights[n]) > 0:
			c.add(LeftOut, s.Place, "nopreempt: another node preempts, so the priorities are kept and this node preempts too; with equal preferences none does")
		}
	}
	if preempts {
		c.bounds(u)
		return
	}
	c.weighWithoutPreemption(u, nopreempt)
	for n := range u.preference {
		u.preference[n] = defaultPriority
	}
}

// weighted returns the tracks with a weight. The members of a sync group each have a priority, which the same
// weights have to change alike; srrd adds up those of all members, so each probe counts once.
func (c *cluster) weighted(members []*instance) (all []track) {
	var counts []int
	for _, i := range members {
		own := i.tracks
		if i.group != nil {
			own = distinct(slices.Concat(own, i.group.tracks))
		}
		own = slices.DeleteFunc(slices.Clone(own), func(t track) bool { return t.weight == 0 })
		all, counts = distinct(append(all, own...)), append(counts, len(own))
	}
	for k, i := range members {
		if counts[k] != len(all) {
			c.add(Changed, i.Place, "the members of the sync group have different weights: each now counts for the whole group, and can move it")
		}
	}
	return all
}

// weighWithoutPreemption keeps the weights only if a node without nopreempt could overtake another one, since between
// equal preferences every weight moves the service.
func (c *cluster) weighWithoutPreemption(u *unit, nopreempt map[*node]*Statement) {
	overtakes := false
	for n := range u.preference {
		for other := range u.preference {
			_, most := u.priorities(n)
			least, _ := u.priorities(other)
			overtakes = overtakes || n != other && nopreempt[n] == nil && most > least
		}
	}
	for n, tracks := range u.weights {
		for _, t := range tracks {
			if overtakes {
				c.add(Changed, t.Place, "%s: with nopreempt on one node only, its weight moved the address one way; now it moves it to whichever node has the higher sum", t.key)
			} else {
				c.add(Ignored, t.Place, "%s: with nopreempt its weight never moved the address, and a failure still does not: to fail over by it, remove the weight and import again", t.key)
			}
		}
		if !overtakes {
			delete(u.weights, n)
		}
	}
}

// priorities returns the range of a node's priority under its weights. A tracked file can hold any number.
func (u *unit) priorities(n *node) (least, most int) {
	least, most = u.preference[n], u.preference[n]
	for _, t := range u.weights[n] {
		w := t.weight
		if t.reverse {
			w = -w
		}
		if least, most = least+min(w, 0), most+max(w, 0); t.probe.file != "" {
			least, most = least-ownerPriority, most+ownerPriority
		}
	}
	return least, most
}

// bounds adds a note where keepalived's limits of a priority, 1 and 254, could decide an election.
func (c *cluster) bounds(u *unit) {
	for n, tracks := range u.weights {
		file := slices.IndexFunc(tracks, func(t track) bool { return t.probe.file != "" })
		if _, most := u.priorities(n); file >= 0 {
			c.add(Changed, tracks[file].Place, "%s: a product below -253 lowers the preference to 0 instead of causing FAULT, so this node still takes the address when no other can", tracks[file].key)
		} else if len(tracks) > 0 && most >= ownerPriority {
			c.add(Changed, tracks[0].Place, "the weights can raise the priority to %d: keepalived capped it at 254, where nodes tied, but srrd prefers the higher one", most)
		}
	}
}
