package linkwatch

import "time"

// trunkSample is how many further links of a trunk must have lost a probe before a verdict extends to all.
const trunkSample = 6

// trunks groups the links that may fail together. VLAN interfaces have the MAC address of their port. The links with a MAC
// address of their own form one group, since they may be bridges or virtual adapters on one port.
func trunks(all []*Watch) map[MAC][]*Watch {
	users := map[MAC]int{}
	for _, w := range all {
		users[w.MAC]++
	}
	groups := map[MAC][]*Watch{}
	for _, w := range all {
		var port MAC
		if users[w.MAC] > 1 {
			port = w.MAC
		}
		groups[port] = append(groups[port], w)
	}
	return groups
}

// judgeTrunk extends the verdict on one link to the others, if none of them has had a response while that one died.
func judgeTrunk(now time.Duration, links []*Watch) {
	var diedAt, respondedAt time.Duration
	for _, w := range links {
		diedAt = max(diedAt, w.anyHost.diedAt, w.gateway.diedAt)
		respondedAt = max(respondedAt, w.anyHost.respondedAt)
	}
	if diedAt < respondedAt+links[0].anyHost.timeout {
		return
	}
	var open []*Watch
	sampled := 0
	for _, w := range links {
		failedEarlier := w.Silent && !w.Heard && w.askedAt < respondedAt // for another node, which is no better off
		if w.anyHost.dead() || w.anyHost.respondedAt == 0 || failedEarlier {
			continue
		}
		open = append(open, w)
		if w.anyHost.unanswered() && now >= w.anyHost.unansweredSince+retryInterval {
			sampled++
		}
	}
	if sampled < min(len(open), trunkSample) {
		return
	}
	for _, w := range open {
		w.anyHost.diedAt = now
	}
}
