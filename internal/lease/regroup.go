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
	a := c.asker
	o := &Claim{asker: a, number: a.number(), phase: c.phase, bids: maps.Clone(c.bids), ballot: c.ballot, taken: true, until: c.until, leaving: c.leaving, giveUp: c.giveUp}
	a.claims = append(a.claims, o)
	var rest []Entry
	for _, e := range c.mine {
		if slices.Contains(services, e.Service) {
			o.mine = append(o.mine, e)
		} else {
			rest = append(rest, e)
		}
	}
	c.mine = rest
	for _, part := range []*Claim{c, o} {
		part.wish = ClaimSpec{Length: c.wish.Length, Fast: c.wish.Fast}
		for _, e := range part.mine {
			part.wish.Services = append(part.wish.Services, e.Service)
		}
		part.moved(now)
	}
	return o
}

// Join merges another held claim into this one. Their services must be disjoint.
func (c *Claim) Join(now time.Duration, o *Claim) {
	c.mine = mergeAll(c.mine, o.mine)
	for node, b := range o.bids {
		c.bids.hear(node, b)
	}
	if c.ballot.Compare(o.ballot) < 0 {
		c.ballot = o.ballot
	}
	c.until = min(c.until, o.until)
	c.wish = ClaimSpec{Length: c.wish.Length, Fast: c.wish.Fast}
	for _, e := range c.mine {
		c.wish.Services = append(c.wish.Services, e.Service)
	}
	o.finish(Released)
	c.moved(now)
}

// regroup adapts the claim of a unit to its current services. Added services first get a claim of their own: another
// node may hold them, and the running services must not wait for that.
func (h *Manager) regroup(now time.Duration, u *holding) {
	c := u.claim
	if c == nil || !u.wanted || c.leaving || slices.Equal(c.wish.Services, u.want.Services) {
		u.dropAdded(now)
		return
	}
	gone, added := without(c.wish.Services, u.want.Services), without(u.want.Services, c.wish.Services)
	switch {
	case c.resumes(): // wait until the adopted lease is renewed
		return
	case !c.Held(now), len(gone) == len(c.wish.Services): // no service runs under the claim
		c.Release(now)
		return
	case gone != nil:
		c.Split(now, gone).Release(now)
		u.dirty = true
	}
	if a := u.added; a != nil && (a.End() != NotOver || !slices.Equal(a.wish.Services, added)) {
		u.dropAdded(now)
	}
	switch {
	case added == nil:
	case u.added == nil:
		u.added = h.asker.Claim(now, ClaimSpec{Services: added, Length: h.length})
	case u.added.Held(now):
		c.Join(now, u.added)
		u.added, u.dirty = nil, true
	}
}

// dropAdded releases the claim on added services, and removes it once it has ended.
func (u *holding) dropAdded(now time.Duration) {
	if u.added == nil {
		return
	}
	if u.added.Release(now); u.added.End() != NotOver {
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
