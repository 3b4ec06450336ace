package lease

import (
	"slices"
	"time"
)

// Loan is a lease for work on the data of a service that is not running anywhere. It belongs to no unit, so Changes
// does not report it; Value and SetValue work as under any lease.
//
// A unit of this node that wants exactly the same services shares the lease, so that the work continues across an
// attempt to start; it is released when neither needs it. Any other unit that includes one of the services is not
// claimed before the loan is returned, since the voters would let that claim overtake it.
type Loan struct {
	holdings *Manager
	service  string
	claim    *Claim
}

// Borrow asks for a loan of a service, together with the other members of its unit. It returns nil while
// this node wants or still releases any of them.
func (h *Manager) Borrow(now time.Duration, service string, members []string) *Loan {
	services := append(slices.Clone(members), service)
	slices.Sort(services)
	services = slices.Compact(services)
	if h.lent(services) || slices.ContainsFunc(h.sorted, func(u *holding) bool { return u.includes(services) }) {
		return nil
	}
	// Fast only shortens the renewal interval, so that a node with `takeover: fast` waits for the return.
	l := &Loan{holdings: h, service: service, claim: h.asker.Claim(now, ClaimSpec{Services: services, Length: h.length, Fast: true})}
	h.loans = append(h.loans, l)
	return l
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

func (u *holding) includes(services []string) bool {
	return overlap(u.want.Services, services) || u.claim != nil && overlap(u.claim.wish.Services, services)
}

// lent reports whether a loan of one of the services is not over yet.
func (h *Manager) lent(services []string) bool {
	return slices.ContainsFunc(h.loans, func(l *Loan) bool { return !l.over() && overlap(services, l.claim.wish.Services) })
}

// acquire gives a unit a new claim or the claim of a loan, unless it has to wait for a loan to be returned.
func (h *Manager) acquire(now time.Duration, u *holding) {
	for _, l := range h.loans {
		if c := l.claim; c.Held(now) && h.claims[c.number] == nil && slices.Equal(c.wish.Services, u.want.Services) {
			h.claimed(u, c)
			return
		}
	}
	if !h.lent(u.want.Services) {
		h.claimed(u, h.asker.Claim(now, ClaimSpec{Services: u.want.Services, Length: h.length, Fast: u.want.Fast}))
	}
}

// relinquish releases the claim of a unit, or leaves it to the loan that shares it.
func (h *Manager) relinquish(now time.Duration, u *holding) {
	c := u.claim
	if !slices.ContainsFunc(h.loans, func(l *Loan) bool { return l.claim == c && !l.over() }) {
		c.Release(now)
		return
	}
	delete(h.claims, c.number)
	u.claim, c.wish.Fast = nil, true
}

// over reports whether the loan has ended. A reload may also have removed the service from a shared claim.
func (l *Loan) over() bool {
	return l.claim.End() != NotOver || !slices.Contains(l.claim.wish.Services, l.service)
}

// Epoch returns the epoch of the lease; 0: it is not held.
func (l *Loan) Epoch(now time.Duration) uint64 {
	if !l.claim.Held(now) {
		return 0
	}
	return l.claim.entry(l.service).Record.Epoch
}

// Lost reports whether the lease has ended, or another node holds it.
func (l *Loan) Lost(now time.Duration) bool {
	wait, known := l.claim.Wait(now)
	return l.over() || known && wait > 0
}

// Recalled reports whether a unit of this node waits for the return.
func (l *Loan) Recalled() bool {
	return slices.ContainsFunc(l.holdings.sorted, func(u *holding) bool {
		return u.wanted && u.claim != l.claim && u.includes(l.claim.wish.Services)
	})
}

// Return releases the lease, or leaves it to the unit that shares it.
func (l *Loan) Return(now time.Duration) {
	h := l.holdings
	if h.claims[l.claim.number] == nil {
		l.claim.Release(now)
	} else {
		h.loans = slices.DeleteFunc(h.loans, func(o *Loan) bool { return o == l })
	}
	h.step(now)
}
