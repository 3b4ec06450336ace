package lease

import (
	"errors"
	"slices"
	"time"
)

// Value is what the voters keep with a service, as far as this node knows.
type Value struct {
	Data      string
	Committed bool   // a majority has it
	Epoch     uint64 // of the lease of this node; 0: it has none
	At        Deadlines
	// Recoveries is how often most voters had been lost for ever when that lease was taken, or by now.
	// What they knew of the service last may be newer than Data.
	Recoveries uint64
}

// watchEvery is how often a node asks what voters keep of a service that another one may have.
const watchEvery = 2 * time.Second

// Watch has the records of services read again and again, which disturbs nobody who has them.
func (h *Manager) Watch(now time.Duration, services []string) {
	for name, c := range h.watched {
		if !slices.Contains(services, name) {
			c.Release(now)
			delete(h.watched, name)
		}
	}
	for _, name := range services {
		if h.watched[name] == nil {
			h.watched[name] = h.asker.Claim(now, ClaimSpec{Services: []string{name}, Length: h.length, Watch: true})
		}
	}
}

// Value returns what the voters keep of a service that this node holds or watches; false: not enough of
// them have answered yet.
func (h *Manager) Value(now time.Duration, service string) (Value, bool) {
	if c := h.holder(now, service); c != nil {
		return c.kept(service), true
	}
	c := h.watched[service]
	if c == nil || c.seen == nil {
		return Value{}, false
	}
	return Value{Data: c.seen[0].Record.Data, Committed: true, Recoveries: h.asker.set.recovery()}, true
}

// Recoveries is how often most voters had been lost for ever when a lease with this epoch was taken.
func Recoveries(epoch uint64) uint64 { return epoch >> holderBits }

func (c *Claim) kept(service string) Value {
	r := &c.entry(service).Record
	return Value{Data: r.Data, Committed: c.Committed(), Epoch: r.Epoch, At: c.Deadlines(), Recoveries: Recoveries(r.Epoch)}
}

// holder is the claim with which this node holds a service; nil: it does not.
func (h *Manager) holder(now time.Duration, service string) *Claim {
	for _, u := range h.sorted {
		for _, c := range []*Claim{u.claim, u.added} {
			if c != nil && c.Held(now) && slices.Contains(c.wish.Services, service) {
				return c
			}
		}
	}
	for _, l := range h.loans {
		if l.claim.Held(now) && slices.Contains(l.claim.wish.Services, service) {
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

// SetValue has the voters keep other data with a service that this node holds. Kept tells when they have.
func (h *Manager) SetValue(now time.Duration, service, data string) {
	if c := h.holder(now, service); c != nil && c.entry(service).Record.Data != data {
		c.SetValue(now, service, data)
	}
}

// Amendment changes what the voters keep of a service that nobody holds.
type Amendment struct {
	holdings *Manager
	service  string
	edit     func(Value) (string, error)
	claim    *Claim
	edited   bool
	giveUp   time.Duration
	err      error
	done     bool
}

// Errors of an Amendment.
var (
	ErrNoQuorum = errors.New("no majority of the voters has answered in time")
	ErrHeld     = errors.New("a node has the service")
)

// Amend takes the service for a moment, lets edit change the data, and gives it back.
func (h *Manager) Amend(now time.Duration, service string, edit func(Value) (string, error)) *Amendment {
	if h.holder(now, service) != nil { // which would lose it
		return &Amendment{done: true, err: ErrHeld}
	}
	c := h.asker.Claim(now, ClaimSpec{Services: []string{service}, Length: h.length})
	return &Amendment{holdings: h, service: service, edit: edit, claim: c, giveUp: now + wordTime}
}

// Poll goes on, and reports whether it is over, and how. It is called after each step of Holdings.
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
	case c.Held(now) && !a.edited:
		data, err := a.edit(c.kept(a.service))
		if err == nil {
			c.SetValue(now, a.service, data)
		}
		a.edited, a.err = true, err
	case a.edited && c.Committed():
		c.Release(now)
	case now >= a.giveUp:
		a.done, a.err = true, ErrNoQuorum
		if known && wait > 0 {
			a.err = ErrHeld
		}
		c.Release(now)
	}
	return a.done, a.err
}
