package keepalived

import "slices"

// prefer turns priorities into preferences, and nopreempt into failback-delay: never. If no node ever preempted, all
// get the same preference instead: the master may then have the lowest priority, and must keep the address during the
// switch-over, when a standby has claimed it first.
func (c *cluster) prefer(u *unit) {
	u.preference, u.weights = map[*node]int{}, map[*node][]track{}
	u.nopreempt = map[*node]*Statement{}
	for _, n := range c.nodes {
		for k, i := range u.instances(n) {
			if k == 0 {
				u.preference[n] = i.priority
			} else if i.priority != u.preference[n] {
				c.Add(Changed, i.Place, "a group has one preference: priority %d of its first member is used, not %d, which may prefer another node", u.preference[n], i.priority)
			}
			if i.nopreempt != nil { // A group of keepalived waits for its last member.
				u.nopreempt[n] = i.nopreempt
			}
		}
		u.weights[n] = c.weighted(u.instances(n))
	}
	if len(u.nopreempt) == 0 || u.preempts() {
		c.bounds(u)
		c.noteIdleWeights(u)
		return
	}
	for _, s := range u.nopreempt {
		c.Add(Changed, s.Place, "nopreempt: all nodes get preference %d, so the service stays where it is, and may begin on or fail over to any of them", defaultPriority)
	}
	for n := range u.preference {
		for _, t := range u.weights[n] {
			c.Add(Ignored, t.Place, "%s: with nopreempt its weight never moved the address, and a failure still does not: to fail over by it, remove the weight and import again", t.key)
		}
		u.preference[n] = defaultPriority
	}
	u.weights, u.nopreempt = nil, nil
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
			c.Add(Changed, i.Place, "the members of the sync group have different weights: each now counts for the whole group, and can move it")
		}
	}
	return all
}

// preempts reports whether a node without nopreempt can have a higher priority than another one.
func (u *unit) preempts() bool {
	for n := range u.preference {
		for other := range u.preference {
			_, most := u.priorities(n)
			least, _ := u.priorities(other)
			if n != other && u.nopreempt[n] == nil && most > least {
				return true
			}
		}
	}
	return false
}

// priorities returns the range of a node's priority under its weights. A tracked file can hold any number.
func (u *unit) priorities(n *node) (least, most int) {
	least, most = u.preference[n], u.preference[n]
	for _, t := range u.weights[n] {
		w := t.weight
		if t.reverse {
			w = -w
		}
		least, most = least+min(w, 0), most+max(w, 0)
		if t.probe.file != "" {
			least, most = least-ownerPriority, most+ownerPriority
		}
	}
	return least, most
}

// noteIdleWeights adds a note if the weights cannot lower the preferred node below any other one.
func (c *cluster) noteIdleWeights(u *unit) {
	for n, tracks := range u.weights {
		least, _ := u.priorities(n)
		bridged := false
		for other := range u.preference {
			_, most := u.priorities(other)
			bridged = bridged || other != n && most >= least
		}
		if len(tracks) > 0 && len(u.preference) > 1 && !bridged {
			c.Add(Changed, tracks[0].Place, "%s: the weights are smaller than the difference between the priorities, so a failed script causes no failover, "+
				"even if the script stops keepalived: to fail over by it, remove the weight and import again", tracks[0].key)
		}
	}
}

// bounds adds a note where keepalived's limits of a priority, 1 and 254, could decide an election.
func (c *cluster) bounds(u *unit) {
	for n, tracks := range u.weights {
		file := slices.IndexFunc(tracks, func(t track) bool { return t.probe.file != "" })
		if _, most := u.priorities(n); file >= 0 {
			c.Add(Changed, tracks[file].Place, "%s: a product below -253 lowers the preference to 0 instead of causing FAULT, so this node still takes the address when no other can", tracks[file].key)
		} else if len(tracks) > 0 && most >= ownerPriority {
			c.Add(Changed, tracks[0].Place, "the weights can raise the priority to %d: keepalived capped it at 254, where nodes tied, but srrd prefers the higher one", most)
		}
	}
}
