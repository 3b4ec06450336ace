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
	manager *Manager
	service string
	claim   *Claim
}

// Borrow asks for a loan of a service, together with the other members of its unit. It returns nil while
// this node wants or still releases any of them.
func (m *Manager) Borrow(now time.Duration, service string, members []string) *Loan {
	services := append(slices.Clone(members), service)
	slices.Sort(services)
	services = slices.Compact(services)
	if m.lent(services) || slices.ContainsFunc(m.sorted, func(u *unitLease) bool { return u.includes(services) }) {
		return nil
	}
	// Fast only shortens the renewal interval, so that a node with `takeover: fast` waits for the return.
	l := &Loan{manager: m, service: service, claim: m.proposer.Claim(now, ClaimSpec{Services: services, Length: m.length, Fast: true})}
	m.loans = append(m.loans, l)
	return l
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

func (u *unitLease) includes(services []string) bool {
	return overlap(u.want.Services, services) || u.claim != nil && overlap(u.claim.spec.Services, services)
}

// lent reports whether a loan of one of the services is not over yet.
func (m *Manager) lent(services []string) bool {
	return slices.ContainsFunc(m.loans, func(l *Loan) bool { return !l.over() && overlap(services, l.claim.spec.Services) })
}

// acquire gives a unit a new claim or the claim of a loan, unless it has to wait for a loan to be returned.
func (m *Manager) acquire(now time.Duration, u *unitLease) {
	for _, l := range m.loans {
		if c := l.claim; c.Held(now) && m.claims[c.number] == nil && slices.Equal(c.spec.Services, u.want.Services) {
			m.claimed(u, c)
			return
		}
	}
	if !m.lent(u.want.Services) {
		m.claimed(u, m.proposer.Claim(now, ClaimSpec{Services: u.want.Services, Length: m.length, Fast: u.want.Fast, OfUnit: true}))
	}
}

// relinquish releases the claim of a unit, or leaves it to the loan that shares it.
func (m *Manager) relinquish(now time.Duration, u *unitLease) {
	c := u.claim
	if !slices.ContainsFunc(m.loans, func(l *Loan) bool { return l.claim == c && !l.over() }) {
		c.Release(now)
		return
	}
	delete(m.claims, c.number)
	u.claim, c.spec.Fast = nil, true
}

// over reports whether the loan has ended. A reload may also have removed the service from a shared claim.
func (l *Loan) over() bool {
	return l.claim.End() != NotOver || !slices.Contains(l.claim.spec.Services, l.service)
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
	return l.over() || known && wait > 0 || l.claim.unproven != nil
}

// Recalled reports whether a unit of this node waits for the return.
func (l *Loan) Recalled() bool {
	return slices.ContainsFunc(l.manager.sorted, func(u *unitLease) bool {
		return u.wanted && u.claim != l.claim && u.includes(l.claim.spec.Services)
	})
}

// Return releases the lease, or leaves it to the unit that shares it.
func (l *Loan) Return(now time.Duration) {
	m := l.manager
	if m.claims[l.claim.number] == nil {
		l.claim.Release(now)
	} else {
		m.loans = slices.DeleteFunc(m.loans, func(o *Loan) bool { return o == l })
	}
	m.step(now)
}
