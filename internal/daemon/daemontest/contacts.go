package daemontest

import (
	"slices"
	"time"
)

// This file tells what each srrd has been able to observe of the other members. The judge's lock is held.

const (
	// acquaintance is how long srrd must have heard another one to rely on its records.
	acquaintance = 8 * time.Second
	// detachFor is the default time for which services outlive a detached srrd.
	detachFor = time.Minute
)

type contactKey struct {
	from *srrd
	to   *member
}

// contact is what one run of srrd has had of another member.
type contact struct {
	since   time.Time // from when on it has reached the host without a gap; zero: it does not reach it
	heardAt time.Time // when srrd last ran there, and was reached
}

func (j *judge) contact(from, to *member) *contact {
	key := contactKey{from: from.latest(), to: to}
	if j.contacts[key] == nil {
		j.contacts[key] = &contact{}
	}
	return j.contacts[key]
}

func (j *judge) noteContacts() {
	isBlocked := slices.ContainsFunc(j.site.servers, func(m *member) bool { return j.hasFault(m, "block-peers") })
	for _, from := range j.site.servers {
		for _, to := range j.site.members() {
			isFiltered := isBlocked && to != j.site.witness
			j.contact(from, to).note(from != to && !isFiltered && j.reaches(from, to), to.Running())
		}
	}
}

func (c *contact) note(reached, running bool) {
	if !reached {
		c.since = time.Time{}
		return
	}
	if c.since.IsZero() {
		c.since = time.Now()
	}
	if running {
		c.heardAt = time.Now()
	}
}

// mustAssumeHeld reports whether a server reaches the host of another one, and has not seen srrd exit there. That srrd may have
// detached, and left its services running. A program without an address, as in a group, would then run without a limit.
func (j *judge) mustAssumeHeld(m *member) bool {
	return slices.ContainsFunc(j.site.servers, func(other *member) bool {
		c := j.contact(m, other)
		isSilent := !c.since.IsZero() && !other.Running()
		missedExit := c.heardAt.Before(c.since.Add(acquaintance))
		mayStillRun := j.site.Groups || time.Since(c.since) < detachFor
		return isSilent && missedExit && mayStillRun
	})
}
