package lease

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Want is what a node wants of the voters for one unit.
type Want struct {
	Services []string // in the order of their names
	// Free: nobody says any more that it holds them, so that it is worth asking at once.
	Free        bool
	Fast        bool // as in Wish
	NoReacquire bool // a lease that has ended is not taken again
}

// Held is what a former srrd of this boot has left running under a lease.
type Held struct {
	Epochs map[string]uint64 // of each service
	At     Deadlines         // of the lease, whose length may be another one now
}

// Status is how far a node is with the lease of a unit.
type Status struct {
	Held bool
	// Ending: half of the lease has passed without an answer. What runs must stop.
	Ending    bool
	Epochs    map[string]uint64 // of each service, while it is held; nobody changes it
	Deadlines Deadlines         // while it is held
	// Holder has it, as voters say, and nobody else can before Free. Both are empty where that
	// is not known.
	Holder string
	Free   time.Duration
}

// same reports whether two states are the same but for the deadlines.
func (s *Status) same(o *Status) bool {
	return s.Held == o.Held && s.Ending == o.Ending && s.Holder == o.Holder && (s.Free == 0) == (o.Free == 0) && maps.Equal(s.Epochs, o.Epochs)
}

// Change is news of a unit.
type Change struct {
	Unit   string
	Status Status
	// Renewed: nothing has changed but the deadlines.
	Renewed bool
}

// Manager turns what a node wants to run into claims, one for each unit, and tells what comes
// of them. It sees to it that there is a set of voters. It is not safe for concurrent use.
type Manager struct {
	asker   *Proposer
	file    []Member // who founds the first set
	length  time.Duration
	units   map[string]*holding
	sorted  []*holding // the same, by name: the same things happen in the same order
	claims  map[uint64]*holding
	watched map[string]*Claim
	loans   []*Loan
	look    time.Duration // when a lease may have come to its half
	greet   time.Duration
	found   time.Duration
}

// holding is the lease of one unit.
type holding struct {
	unit   string
	want   Want
	wanted bool
	claim  *Claim    // nil: none
	left   Deadlines // of what a former srrd has held, until a majority has renewed it
	added  *Claim    // of services that the unit has got while it was held; nil: none
	last   Status
	told   bool
	dirty  bool
	again  time.Duration // when to look again at what should be free by now
	since  time.Duration // when it was said to be free
}

// NewManager begins with nothing. The file names the voters with which the first set is founded.
func NewManager(now time.Duration, a *Proposer, file []Member, length time.Duration) *Manager {
	return &Manager{asker: a, file: file, length: length, units: map[string]*holding{}, claims: map[uint64]*holding{}, watched: map[string]*Claim{}, look: never, greet: now, found: now}
}

// Adopt goes on with what a former srrd has left. It is called before Set names the unit.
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

// Set says what this node wants now: all of it. What is not named any more is given back, so
// nothing of it may run.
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

// HandleResponse takes an answer of the node that from names.
func (h *Manager) HandleResponse(now time.Duration, from string, a *Response) {
	h.asker.HandleResponse(now, from, a)
	if u := h.claims[a.Claim]; u != nil {
		u.dirty = true
	}
}

// A node that is free to start asks the voters again and again for a moment, since the former
// holder gives its lease back when it tells the others that it has stopped, not before.
const (
	lookEvery = 10 * time.Millisecond
	lookFor   = 500 * time.Millisecond
	// overtakeEvery is how often voters are asked whether they still hear a holder.
	overtakeEvery = 100 * time.Millisecond
)

// Tick does what is due.
func (h *Manager) Tick(now time.Duration) {
	h.asker.Tick(now)
	h.seeToVoters(now)
	h.step(now)
}

// step brings the claims up to date with what is wanted.
func (h *Manager) step(now time.Duration) {
	h.loans = slices.DeleteFunc(h.loans, (*Loan).over)
	for _, u := range h.sorted {
		h.regroup(now, u)
		if u.claim != nil && u.claim.End() != NotOver {
			delete(h.claims, u.claim.number)
			u.claim, u.dirty = nil, true
			u.dropAdded(now)
		}
		if u.claim != nil { // it may have been adopted, or made under another file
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

// seeToVoters founds the set of voters, as long as this node knows of none, and asks now and
// then whether a majority is there.
func (h *Manager) seeToVoters(now time.Duration) {
	every := min(h.length/5, returning/2)
	// Among many renewals a greeting goes early, and wakes nobody by itself.
	if now >= h.greet || len(h.asker.letters) >= manyClaims && now >= h.greet-every/2 {
		h.greet = now + every
		h.asker.Heartbeat(now)
	}
	if _, changing := h.asker.Changing(); h.asker.Set().Version == 0 && !changing && now >= h.found {
		h.found = now + time.Second
		_ = h.asker.Change(now, h.file) // the configuration was checked
	}
}

// Deadline is when Tick has something to do.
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

// Wants reports whether the unit is still wanted: then something of it may run.
func (h *Manager) Wants(unit string) bool {
	u := h.units[unit]
	return u != nil && u.wanted
}

// Envelopes returns what is to be sent to voters.
func (h *Manager) Envelopes() []Envelope { return h.asker.Envelopes() }

// HasQuorum reports whether this node reaches a majority of the voters, as far as it could know.
func (h *Manager) HasQuorum(now time.Duration) bool {
	return h.asker.Set().Version > 0 && h.asker.HasQuorum(now-h.length/2)
}

// Changes returns what has changed since the last call. That a lease ends it tells also to who may
// not call Tick, because nothing is to be renewed.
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
		// The lease of the former srrd still counts. How much of that is left says nothing about
		// whether the voters answer this one.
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
	case !known && u.last.Free > now: // it has just asked again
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

// epochs are those under which it is held. A renewal leaves them as they were told last.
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

// BootstrapConflict says which files differ, if that is why there are no voters yet.
func (h *Manager) BootstrapConflict() string {
	if h.asker.set.Version > 0 || len(h.asker.differs) == 0 {
		return ""
	}
	return slices.Min(slices.Collect(maps.Values(h.asker.differs)))
}
