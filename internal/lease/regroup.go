package lease

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// The members of a unit may change while it runs. Running services keep their leases.

// Split moves some services of a held claim into a new claim, without interrupting their leases.
func (c *Claim) Split(now time.Duration, services []string) *Claim {
	p := c.proposer
	o := &Claim{proposer: p, number: p.number(), phase: c.phase, promises: maps.Clone(c.promises), ballot: c.ballot, taken: true, until: c.until, releasing: c.releasing, giveUp: c.giveUp}
	p.claims = append(p.claims, o)
	var rest []Entry
	for _, e := range c.proposal {
		if slices.Contains(services, e.Service) {
			o.proposal = append(o.proposal, e)
		} else {
			rest = append(rest, e)
		}
	}
	c.proposal = rest
	for _, part := range []*Claim{c, o} {
		part.spec = ClaimSpec{Length: c.spec.Length, Fast: c.spec.Fast}
		for _, e := range part.proposal {
			part.spec.Services = append(part.spec.Services, e.Service)
		}
		part.restartPhase(now)
	}
	return o
}

// Join merges another held claim into this one. Their services must be disjoint.
func (c *Claim) Join(now time.Duration, o *Claim) {
	c.proposal = mergeAll(c.proposal, o.proposal)
	for node, b := range o.promises {
		c.promises.observe(node, b)
	}
	if c.ballot.Compare(o.ballot) < 0 {
		c.ballot = o.ballot
	}
	c.until = min(c.until, o.until)
	c.spec = ClaimSpec{Length: c.spec.Length, Fast: c.spec.Fast}
	for _, e := range c.proposal {
		c.spec.Services = append(c.spec.Services, e.Service)
	}
	o.finish(Released)
	c.restartPhase(now)
}

// regroup adapts the claim of a unit to its current services. Added services first get a claim of their own: another
// node may hold them, and the running services must not wait for that.
func (m *Manager) regroup(now time.Duration, u *unitLease) {
	c := u.claim
	if c == nil || !u.wanted || c.releasing || slices.Equal(c.spec.Services, u.want.Services) {
		u.dropAdded(now)
		return
	}
	gone, added := without(c.spec.Services, u.want.Services), without(u.want.Services, c.spec.Services)
	switch {
	case c.resumes(): // wait until the adopted lease is renewed
		return
	case !c.Held(now):
		c.abandon(now)
		return
	case len(gone) == len(c.spec.Services): // no service runs under the claim
		c.Release(now)
		return
	case gone != nil:
		c.Split(now, gone).Release(now)
		u.dirty = true
	}
	if a := u.added; a != nil && (a.End() != NotOver || !slices.Equal(a.spec.Services, added)) {
		u.dropAdded(now)
	}
	switch {
	case added == nil:
	case u.added == nil:
		u.added = m.proposer.Claim(now, ClaimSpec{Services: added, Length: m.length, OfUnit: true})
	case u.added.Held(now):
		c.Join(now, u.added)
		u.added, u.dirty = nil, true
	}
}

// dropAdded releases the claim on added services, and removes it once it has ended.
func (u *unitLease) dropAdded(now time.Duration) {
	if u.added == nil {
		return
	}
	u.added.Release(now)
	if u.added.End() != NotOver {
		u.added, u.dirty = nil, true
	}
}

// without returns the services of a that are not in the sorted list b.
func without(a, b []string) (rest []string) {
	for _, s := range a {
		if _, found := slices.BinarySearchFunc(b, s, strings.Compare); !found {
			rest = append(rest, s)
		}
	}
	return rest
}
