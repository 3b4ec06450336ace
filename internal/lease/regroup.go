package lease

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// The members of a unit may change while it runs. What runs keeps its lease.

// Split takes some services out of a claim that holds them: they have another group now, and
// their leases go on.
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

// Join puts what another claim holds with what this one holds, whose services are others.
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

// regroup has the claim of a unit cover the services that are wanted now. Those that were added
// get a lease of their own first: somebody else may have them, and what runs must not wait for that.
func (h *Manager) regroup(now time.Duration, u *holding) {
	c := u.claim
	if c == nil || !u.wanted || c.leaving || slices.Equal(c.wish.Services, u.want.Services) {
		u.dropAdded(now)
		return
	}
	gone, added := without(c.wish.Services, u.want.Services), without(u.want.Services, c.wish.Services)
	switch {
	case c.resumes(): // first it has to be clear that it goes on
		return
	case !c.Held(now), len(gone) == len(c.wish.Services): // nothing runs under it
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

// dropAdded gives up the claim on services that were added, and forgets it when it is over.
func (u *holding) dropAdded(now time.Duration) {
	if u.added == nil {
		return
	}
	if u.added.Release(now); u.added.End() != NotOver {
		u.added, u.dirty = nil, true
	}
}

// without are the services of a that are not in b.
func without(a, b []string) (rest []string) {
	for _, s := range a {
		if _, found := slices.BinarySearchFunc(b, s, strings.Compare); !found {
			rest = append(rest, s)
		}
	}
	return rest
}
