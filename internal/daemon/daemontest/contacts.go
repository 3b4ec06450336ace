package daemontest

import "time"

// This file tells what each server has been able to observe of the other members.

type contactKey struct{ from, to *member }

// contact is what a server has had of another member.
type contact struct {
	noRoute period // no packet passes between the hosts
	unseen  period // srrd does not run here, or the peer port of that host does not respond
	unheard period // the two daemons exchange no records
	apart   period // that has outlasted the tolerance

	// These describe the last end of srrd there. They do not apply while it runs.
	sawExit bool               // this server has seen it exit in order
	sawIdle map[*observed]bool // it has seen that another server had the service
	// respondedAt is when the address last responded there. With a cached ARP entry, it does even after its expiry.
	respondedAt map[*observed]time.Time
}

func (j *judge) contact(from, to *member) *contact {
	key := contactKey{from: from, to: to}
	if j.contacts[key] == nil {
		j.contacts[key] = &contact{sawIdle: map[*observed]bool{}, respondedAt: map[*observed]time.Time{}}
	}
	return j.contacts[key]
}

func (j *judge) noteContacts() {
	for _, from := range j.site.servers {
		for to := range j.hosts {
			if from != to {
				j.noteContact(from, to)
			}
		}
	}
}

func (j *judge) noteContact(from, to *member) {
	c := j.contact(from, to)
	c.noRoute.note(!reaches(from, to))
	c.unseen.note(c.noRoute.holds || !j.isUp(from) || j.hasFault(from, "block-peers"))
	c.unheard.note(c.unseen.holds || j.hosts[to].silent.holds || j.hosts[from].silent.holds)
	c.apart.note(c.unheard.hasHeldFor(shortestFault(j.site.Features) - requestInterval))
	for _, o := range j.services {
		if j.hosts[to].silent.holds && from.Host.Reach(o.address) == to.Host {
			c.respondedAt[o] = time.Now()
		}
	}
	switch {
	case j.isUp(to):
		isHeard := !c.unheard.heldWithin(joinTime)
		c.sawExit = isHeard && j.hasFault(to, "stop-srrd", "shutdown", "remove-node")
		for _, o := range j.services {
			c.sawIdle[o] = isHeard && o.holder != nil && !o.hasProgramOn(to)
		}
	case !j.isUp(from):
		clear(c.sawIdle)
	case c.unseen.hasHeldFor(shortestFault(j.site.Features)):
		c.sawExit = false
		clear(c.sawIdle)
	}
}

// hears reports whether two servers have exchanged records for the time d.
func (j *judge) hears(m, other *member, d time.Duration) bool {
	return m == other || !j.contact(m, other).unheard.heldWithin(d)
}

func (j *judge) hearsNoPeer(m *member) bool {
	return !j.anyOther(m, func(other *member) bool { return j.hears(m, other, 0) })
}

// isSilentHolder reports whether a server reaches the host of another one, which has no srrd and may still run a service.
// That lasts until it can have noticed the loss of that host, as after fencing.
func (j *judge) isSilentHolder(o *observed, m, other *member) bool {
	c := j.contact(m, other)
	isKnownIdle := c.sawExit && !o.hasProgramOn(other) || c.sawIdle[o]
	silent := j.hosts[other].silent
	wasSeenSilent := c.unseen.began.After(silent.began.Add(reconnectTime))
	isLossUnnoticed := c.noRoute.holds && wasSeenSilent && !c.unseen.hasHeldFor(hostLoss(j.site.Features))
	return silent.holds && (!c.unseen.holds || isLossUnnoticed) && !isKnownIdle
}
