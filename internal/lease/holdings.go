package lease

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Want describes the lease that a node needs for one unit.
type Want struct {
	Services []string // sorted by name
	// Free means that no node advertises the services as held any more, so asking at once is worthwhile.
	Free        bool
	Fast        bool // as in ClaimSpec
	NoReacquire bool // a lease that has ended is not acquired again
}

// Held describes a lease under which a previous srrd process of this boot has left services running.
type Held struct {
	Epochs map[string]uint64 // by service
	At     Deadlines // the configured length may have changed since
}

// Status is the state of a unit's lease on this node.
type Status struct {
	Held bool
	// Ending means that half of the lease has passed without a renewal. The services must stop.
	Ending    bool
	Epochs    map[string]uint64 // by service, while held; read-only
	Deadlines Deadlines // while held
	// Holder is the other node that has the lease according to the voters, and Free is the earliest time for a
	// takeover. Both are zero if unknown.
	Holder string
	Free   time.Duration
}

// same reports whether two statuses are equal apart from the deadlines.
func (s *Status) same(o *Status) bool {
	return s.Held == o.Held && s.Ending == o.Ending && s.Holder == o.Holder && (s.Free == 0) == (o.Free == 0) && maps.Equal(s.Epochs, o.Epochs)
}

// Change reports the new status of a unit.
type Change struct {
	Unit   string
	Status Status
	// Renewed means that only the deadlines have changed.
	Renewed bool
}

// Manager keeps one claim for each unit that the node wants to run, and reports their status. It also bootstraps the
// voter set. It is not safe for concurrent use.
type Manager struct {
	asker   *Proposer
	file    []Member // the configured voters, for the bootstrap
	length  time.Duration
	units   map[string]*holding
	sorted  []*holding // units by name, for a deterministic order
	claims  map[uint64]*holding
	watched map[string]*Claim
	loans   []*Loan
	look    time.Duration // the next deadline of any held lease
	greet   time.Duration
	found   time.Duration
}

// unitLease is the lease of one unit.
type holding struct {
	unit   string
	want   Want
	wanted bool
	claim  *Claim    // nil: none
	left   Deadlines // of an adopted lease, until a majority has renewed it
	added  *Claim // for services added to the unit while it was held; nil: none
	last   Status
	told   bool
	dirty  bool
	again  time.Duration // when to poll again for a lease that should be free
	since  time.Duration // when Want.Free became true
}

// NewManager returns a manager without leases. file has the configured voters, which bootstrap the first set.
func NewManager(now time.Duration, a *Proposer, file []Member, length time.Duration) *Manager {
	return &Manager{asker: a, file: file, length: length, units: map[string]*holding{}, claims: map[uint64]*holding{}, watched: map[string]*Claim{}, look: never, greet: now, found: now}
}

// Adopt continues a lease of a previous srrd process. It must be called before Set names the unit.
func (h *Manager) Adopt(now time.Duration, unit string, services []string, left Held) {
	w := ClaimSpec{Services: services, Length: h.length, Until: left.At.End}
	for _, s := range services {
		w.Running = append(w.Running, left.Epochs[s])
	}
	u := h.add(unit)
	u.want, u.wanted, u.left = Want{Services: services}, true, left.At
	h.claimed(u, h.asker.Claim(now, w))
}

func (h *Manager) claimed(u *holding, c *Claim) {
	u.claim, u.dirty = c, true
	h.claims[c.number] = u
}

// Set replaces the wanted leases. The lease of a unit that is no longer named is released, so its services must have
// stopped.
func (h *Manager) Set(now time.Duration, wants map[string]Want) {
	for name := range wants {
		if h.units[name] == nil {
			h.add(name)
		}
	}
	for _, u := range h.sorted {
		w, wanted := wants[u.unit]
		if !wanted {
			if u.wanted {
				u.wanted, u.dirty = false, true
				if u.claim != nil {
					h.relinquish(now, u)
				}
			}
			continue
		}
		freed := w.Free && !u.want.Free
		u.want, u.wanted = w, true
		if freed {
			u.since, u.again = now, now
		}
		u.dirty = true
	}
	h.step(now)
}

func (h *Manager) add(unit string) *holding {
	u := &holding{unit: unit, again: never}
	h.units[unit] = u
	i, _ := slices.BinarySearchFunc(h.sorted, unit, func(u *holding, name string) int { return strings.Compare(u.unit, name) })
	h.sorted = slices.Insert(h.sorted, i, u)
	return u
}

// HandleResponse processes a response of the node from.
func (h *Manager) HandleResponse(now time.Duration, from string, a *Response) {
	h.asker.HandleResponse(now, from, a)
	if u := h.claims[a.Claim]; u != nil {
		u.dirty = true
	}
}

// A node that is free to start polls the voters for a moment, since the former holder releases its lease at the same
// time as it advertises the stop, not before.
const (
	lookEvery = 10 * time.Millisecond
	lookFor   = 500 * time.Millisecond
	// overtakeInterval is how often voters are asked whether they still hear from a holder.
	overtakeEvery = 100 * time.Millisecond
)

// Tick handles retries, renewals and timeouts.
func (h *Manager) Tick(now time.Duration) {
	h.asker.Tick(now)
	h.seeToVoters(now)
	h.step(now)
}

// step reconciles the claims with the wanted leases.
func (h *Manager) step(now time.Duration) {
	h.loans = slices.DeleteFunc(h.loans, (*Loan).over)
	for _, u := range h.sorted {
		h.regroup(now, u)
		if u.claim != nil && u.claim.End() != NotOver {
			delete(h.claims, u.claim.number)
			u.claim, u.dirty = nil, true
			u.dropAdded(now)
		}
		if u.claim != nil { // the claim may have been adopted, or predate a reload
			u.claim.wish.Fast = u.want.Fast
		}
		switch {
		case u.claim == nil && u.wanted && u.added == nil && !u.want.NoReacquire:
			h.acquire(now, u)
		case u.claim != nil && now >= u.again:
			if u.again = now + lookEvery; u.want.Fast && u.want.Free && !u.claim.Held(now) {
				u.again = now + overtakeEvery
				u.claim.Overtake(now)
				break
			}
			if u.claim.Held(now) || now >= u.since+lookFor {
				u.again = never
			} else if _, answered := u.claim.Wait(now); answered {
				u.claim.Refresh(now, nil)
			}
		}
	}
}

// maintainVoters sends heartbeats, and bootstraps the voter set as long as this node knows none.
func (h *Manager) seeToVoters(now time.Duration) {
	every := min(h.length/5, returning/2)
	// A heartbeat is sent early with a large batch of renewals, which saves a wake-up.
	if now >= h.greet || len(h.asker.letters) >= manyClaims && now >= h.greet-every/2 {
		h.greet = now + every
		h.asker.Heartbeat(now)
	}
	if _, changing := h.asker.Changing(); h.asker.Set().Version == 0 && !changing && now >= h.found {
		h.found = now + time.Second
		_ = h.asker.Change(now, h.file) // the configuration was validated
	}
}

// Deadline returns when Tick is next due.
func (h *Manager) Deadline() time.Duration {
	next := min(h.asker.Deadline(), h.look, h.greet)
	if _, changing := h.asker.Changing(); h.asker.Set().Version == 0 && !changing {
		next = min(next, h.found)
	}
	for _, u := range h.sorted {
		next = min(next, u.again)
	}
	return next
}

// Wants reports whether the unit is still wanted, in which case its services may be running.
func (h *Manager) Wants(unit string) bool {
	u := h.units[unit]
	return u != nil && u.wanted
}

// Envelopes drains the requests to be sent; see Proposer.Envelopes.
func (h *Manager) Envelopes() []Envelope { return h.asker.Envelopes() }

// HasQuorum reports whether a majority of the voters has responded within half a lease.
func (h *Manager) HasQuorum(now time.Duration) bool {
	return h.asker.Set().Version > 0 && h.asker.HasQuorum(now-h.length/2)
}

// Changes returns the status changes since the last call. It reports the expiry of a lease even if the caller has
// suspended Tick in order to stop renewing.
func (h *Manager) Changes(now time.Duration) (cs []Change) {
	if now >= h.look {
		h.look = never
		for _, u := range h.sorted {
			u.dirty = true
		}
	}
	over := false
	for _, u := range h.sorted {
		if !u.dirty {
			continue
		}
		if u.dirty = false; !u.wanted && u.claim == nil && u.added == nil {
			delete(h.units, u.unit)
			over = true
		}
		s := u.status(now)
		for _, t := range []time.Duration{s.Deadlines.Stop, s.Deadlines.Kill, s.Deadlines.End} {
			if s.Held && t > now {
				h.look = min(h.look, t)
				break
			}
		}
		switch same := u.told && s.same(&u.last); {
		case !same:
			cs = append(cs, Change{Unit: u.unit, Status: s})
		case s.Deadlines != u.last.Deadlines:
			cs = append(cs, Change{Unit: u.unit, Status: s, Renewed: true})
		}
		u.last, u.told = s, true
	}
	if over {
		h.sorted = slices.DeleteFunc(h.sorted, func(u *holding) bool { return h.units[u.unit] != u })
	}
	return cs
}

func (u *holding) status(now time.Duration) (s Status) {
	c := u.claim
	if c == nil || !u.wanted {
		return s
	}
	switch {
	case c.resumes() && now < c.until:
		// The adopted lease still counts. Its Stop deadline is ignored, since it says nothing about whether the voters
		// respond to this process.
		s.Held, s.Deadlines, s.Epochs = true, u.left, map[string]uint64{}
		s.Ending = now >= s.Deadlines.Kill
		for i, name := range c.wish.Services {
			s.Epochs[name] = c.wish.Running[i]
		}
		return s
	case c.Held(now):
		s.Held, s.Deadlines, s.Epochs = true, c.Deadlines(), u.epochs()
		s.Ending = now >= s.Deadlines.Stop
		return s
	}
	switch wait, known := c.Wait(now); {
	case !known && u.last.Free > now: // a new Read is in flight
		s.Holder, s.Free = u.last.Holder, u.last.Free
	case known && wait > 0:
		s.Free = now + wait
		for _, e := range c.Entries() {
			if e.Record.Holder != "" {
				s.Holder = e.Record.Holder
			}
		}
	}
	return s
}

// epochs returns the epochs of the held services. It reuses the last map if they are unchanged.
func (u *holding) epochs() map[string]uint64 {
	es, last := u.claim.Entries(), u.last.Epochs
	if len(es) == len(last) && !slices.ContainsFunc(es, func(e Entry) bool { return last[e.Service] != e.Record.Epoch }) {
		return last
	}
	epochs := make(map[string]uint64, len(es))
	for _, e := range es {
		epochs[e.Service] = e.Record.Epoch
	}
	return epochs
}

// BootstrapConflict describes how the configured voters differ between nodes, if that prevents the bootstrap.
func (h *Manager) BootstrapConflict() string {
	if h.asker.set.Version > 0 || len(h.asker.differs) == 0 {
		return ""
	}
	return slices.Min(slices.Collect(maps.Values(h.asker.differs)))
}
