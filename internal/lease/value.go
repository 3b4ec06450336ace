package lease

import (
	"errors"
	"slices"
	"time"
)

// Value is the data that the voters store with a service, as far as this node knows.
type Value struct {
	Data      string
	Committed bool   // a majority has accepted Data
	Epoch     uint64 // of this node's lease; 0: it has none
	At        Deadlines
	// Recoveries is the recovery count of the voter set when the lease was acquired, or the current one without a
	// lease. The voters lost in a recovery may have had a newer value than Data.
	Recoveries uint64
}

// watchInterval is how often the record of a watched service is read.
const watchInterval = 2 * time.Second

// Watch sets the services whose records are polled. Polling does not disturb their holders.
func (m *Manager) Watch(now time.Duration, services []string) {
	for name, c := range m.watched {
		if !slices.Contains(services, name) {
			c.Release(now)
			delete(m.watched, name)
		}
	}
	for _, name := range services {
		if m.watched[name] == nil {
			m.watched[name] = m.watch(now, name)
		}
	}
}

func (m *Manager) watch(now time.Duration, key string) *Claim {
	return m.proposer.Claim(now, ClaimSpec{Services: []string{key}, Length: m.length, Watch: true})
}

// Value returns the value of a service that this node holds or watches; false: no majority has responded yet.
func (m *Manager) Value(now time.Duration, service string) (Value, bool) {
	if c := m.holder(now, service); c != nil {
		return c.value(service), true
	}
	return m.watchedValue(m.watched[service])
}

// Read queries the value of any service once. Call poll after each step of the Manager until it is done; known is false if
// no majority has responded in time.
func (m *Manager) Read(now, timeout time.Duration, service string) (poll func(now time.Duration) (v Value, known, done bool)) {
	c, end := m.watch(now, service), now+timeout
	return func(now time.Duration) (v Value, known, done bool) {
		if c.seen == nil && now < end {
			return Value{}, false, false
		}
		v, known = m.watchedValue(c)
		c.Release(now)
		return v, known, true
	}
}

func (m *Manager) watchedValue(c *Claim) (Value, bool) {
	if c == nil || c.seen == nil {
		return Value{}, false
	}
	return Value{Data: c.seen[0].Record.Data, Committed: true, Recoveries: m.proposer.set.recovery()}, true
}

// Recoveries returns the recovery count of the voter set in which an epoch was granted.
func Recoveries(epoch uint64) uint64 { return epoch >> holderBits }

func (c *Claim) value(service string) Value {
	r := &c.entry(service).Record
	return Value{Data: r.Data, Committed: c.Committed(), Epoch: r.Epoch, At: c.Deadlines(), Recoveries: Recoveries(r.Epoch)}
}

// holder returns the claim with which this node holds a service, or nil.
func (m *Manager) holder(now time.Duration, service string) *Claim {
	for _, u := range m.sorted {
		for _, c := range []*Claim{u.claim, u.added} {
			if c != nil && c.Held(now) && slices.Contains(c.spec.Services, service) {
				return c
			}
		}
	}
	for _, l := range m.loans {
		if l.claim.Held(now) && slices.Contains(l.claim.spec.Services, service) {
			return l.claim
		}
	}
	return nil
}

func (c *Claim) entry(service string) *Entry {
	for i, e := range c.Entries() {
		if e.Service == service {
			return &c.Entries()[i]
		}
	}
	return &Entry{}
}

// SetValue changes the data of a service that this node holds. Value reports when it is committed.
func (m *Manager) SetValue(now time.Duration, service, data string) {
	if c := m.holder(now, service); c != nil && c.entry(service).Record.Data != data {
		c.SetValue(now, service, data)
	}
}

// Amendment changes the value of a service that no node holds.
type Amendment struct {
	manager *Manager
	service string
	edit    func(Value) (string, error)
	claim   *Claim
	edited  bool
	began   time.Duration
	err     error
	done    bool
}

// Errors of an Amendment.
var (
	ErrNoQuorum = errors.New("no majority of the voters has answered in time")
	ErrHeld     = errors.New("a node has the service")
)

// Amend acquires the lease of a service, lets edit change the data, and releases the lease.
func (m *Manager) Amend(now time.Duration, service string, edit func(Value) (string, error)) *Amendment {
	if m.holder(now, service) != nil { // a second claim would overtake this node's own
		return &Amendment{done: true, err: ErrHeld}
	}
	c := m.proposer.Claim(now, ClaimSpec{Services: []string{service}, Length: m.length})
	return &Amendment{manager: m, service: service, edit: edit, claim: c, began: now}
}

// Poll advances the amendment and reports whether it is done. Call it after each step of the Manager.
func (a *Amendment) Poll(now time.Duration) (done bool, err error) {
	c := a.claim
	if a.done {
		return true, a.err
	}
	switch wait, known := c.Wait(now); {
	case a.edited && c.End() != NotOver:
		a.done = true
		if c.End() != Released {
			a.err = ErrNoQuorum
		}
	case c.End() != NotOver:
		a.done, a.err = true, ErrHeld
	case c.proposal == nil && a.manager.holder(now, a.service) != nil: // its next attempt would overtake this node's own claim
		a.done, a.err = true, ErrHeld
		c.finish(Released)
	case c.Held(now) && !a.edited:
		data, err := a.edit(c.value(a.service))
		if err == nil {
			c.SetValue(now, a.service, data)
		}
		a.edited, a.err = true, err
	case a.edited && c.Committed():
		c.Release(now)
	case now >= a.began+a.manager.commandTimeout(), known && wait > 0 && now >= a.began+confirmTimeout:
		a.done, a.err = true, ErrNoQuorum
		if known && wait > 0 || c.unproven != nil {
			a.err = ErrHeld
		}
		c.Release(now)
	}
	return a.done, a.err
}

// abandon releases the lease of an amendment that is no longer polled.
func (a *Amendment) abandon(now time.Duration) {
	if !a.done {
		a.claim.Release(now)
	}
}
