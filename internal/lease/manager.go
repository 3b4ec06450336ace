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
	Free         bool
	Fast         bool // as in ClaimSpec
	Unreached    bool // clients would not reach the services here, so no node is fenced for them
	Disconnected bool // that is certain for all their addresses; see relief.go
	NoReacquire  bool // a lease that has ended is not acquired again
	Abandoned    bool // the lease is neither renewed nor released, and so expires
	// HolderReachable means that the holder's host responds although its srrd is silent, as during a restart.
	HolderReachable bool
}

func (w *Want) mayOvertake() bool { return w.Fast && w.Free && !w.HolderReachable }

// Held describes a lease under which a previous srrd process of this boot has left services running.
type Held struct {
	Epochs map[string]uint64 // by service
	At     Deadlines         // the configured length may have changed since
}

// Status is the state of a unit's lease on this node.
type Status struct {
	Held bool
	// Ending means that Deadlines.Stop has passed. The services must stop.
	Ending    bool
	Yielded   bool              // with Ending: this node has left out the renewals, because its disk hangs
	Epochs    map[string]uint64 // by service, while held; read-only
	Deadlines Deadlines         // while held
	// Holder is the other node that has the lease according to the voters, and Free is the earliest time for a
	// takeover. Both are zero if unknown.
	Holder string
	Free   time.Duration
	// Unproven is the node whose stop must be proven first, and UnprovenService a service that it may still run.
	Unproven, UnprovenService string

	holderLength time.Duration // of the lease of Holder
}

// same reports whether two statuses are equal apart from the deadlines.
func (s *Status) same(o *Status) bool {
	sameProof := s.Unproven == o.Unproven && s.UnprovenService == o.UnprovenService
	return sameProof && s.Held == o.Held && s.Ending == o.Ending && s.Holder == o.Holder &&
		(s.Free == 0) == (o.Free == 0) && maps.Equal(s.Epochs, o.Epochs)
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
//
// Invariants:
//   - units and sorted contain the same leases. One is removed only when it is no longer wanted, and its claims have
//     ended or were left to a loan, so a release is always carried through.
//   - A unit is reported as Held only while it is wanted, and only for the services of its claim. Those of added count
//     once that claim is held too, and has been joined.
type Manager struct {
	proposer      *Proposer
	file          []Member          // the configured voters, for the bootstrap
	reported      map[string]uint64 // by configured voter: the version of its set; see seekSet
	length        time.Duration
	units         map[string]*unitLease
	sorted        []*unitLease // units by name, for a deterministic order
	claims        map[uint64]*unitLease
	watched       map[string]*Claim
	loans         []*Loan
	required      []string // the services that require fencing, sorted
	fencing       fencing
	yielding      yielding
	nextDeadline  time.Duration // the next deadline of any held lease
	nextHeartbeat time.Duration
	nextBootstrap time.Duration
}

// unitLease is the lease of one unit.
type unitLease struct {
	unit      string
	want      Want
	wanted    bool
	claim     *Claim    // nil: none
	adopted   Deadlines // of an adopted lease, until a majority has renewed it
	added     *Claim    // for services added to the unit while it was held; nil: none
	last      Status
	reported  bool
	dirty     bool
	nextPoll  time.Duration // when to poll again for a lease that should be free
	freeSince time.Duration // when Want.Free became true
}

// NewManager returns a manager without leases. file has the configured voters, which bootstrap the first set.
func NewManager(now time.Duration, p *Proposer, file []Member, t Timing) *Manager {
	p.Configure(file, t)
	return &Manager{proposer: p, file: file, reported: map[string]uint64{}, length: t.Length, units: map[string]*unitLease{}, claims: map[uint64]*unitLease{}, watched: map[string]*Claim{}, nextDeadline: never, nextHeartbeat: now, nextBootstrap: now}
}

// Adopt continues a lease of a previous srrd process. It must be called before Set names the unit.
func (m *Manager) Adopt(now time.Duration, unit string, services []string, left Held) {
	spec := ClaimSpec{Services: services, Length: m.length, Until: left.At.End}
	for _, s := range services {
		spec.Running = append(spec.Running, left.Epochs[s])
	}
	u := m.add(unit)
	u.want, u.wanted, u.adopted = Want{Services: services}, true, left.At
	m.claimed(u, m.proposer.Claim(now, spec))
}

func (m *Manager) claimed(u *unitLease, c *Claim) {
	u.claim, u.dirty = c, true
	m.claims[c.number] = u
}

// Set replaces the wanted leases. The lease of a unit that is no longer named is released, so its services must have
// stopped.
func (m *Manager) Set(now time.Duration, wants map[string]Want) {
	for name := range wants {
		if m.units[name] == nil {
			m.add(name)
		}
	}
	for _, u := range m.sorted {
		w, wanted := wants[u.unit]
		if !wanted {
			if u.wanted {
				u.wanted, u.dirty = false, true
				if u.claim != nil {
					m.relinquish(now, u)
				}
			}
			continue
		}
		freed := w.Free && !u.want.Free
		overtakingChanged := w.mayOvertake() != u.want.mayOvertake()
		u.want, u.wanted = w, true
		if freed || overtakingChanged {
			u.freeSince, u.nextPoll = now, now
		}
		u.dirty = true
	}
	m.step(now)
}

func (m *Manager) add(unit string) *unitLease {
	u := &unitLease{unit: unit, nextPoll: never}
	m.units[unit] = u
	i, _ := slices.BinarySearchFunc(m.sorted, unit, func(u *unitLease, name string) int { return strings.Compare(u.unit, name) })
	m.sorted = slices.Insert(m.sorted, i, u)
	return u
}

// HandleResponse processes a response of the node from.
func (m *Manager) HandleResponse(now time.Duration, from string, resp *Response) {
	if resp.Claim == seekClaim {
		m.handleSought(now, from, &resp.Set)
		return
	}
	m.proposer.HandleResponse(now, from, resp)
	if u := m.claims[resp.Claim]; u != nil {
		u.dirty = true
	}
	for _, d := range m.fencing.devices {
		if o := d.operation; o != nil && o.number == resp.Claim {
			o.handleResponse(now, from, resp)
		}
	}
}

// A node that is free to start polls the voters for a moment, since the former holder releases its lease at the same
// time as it advertises the stop, not before.
const (
	pollInterval = 10 * time.Millisecond
	pollDuration = 500 * time.Millisecond
	// overtakeInterval is how often voters are asked whether they still hear from a holder.
	overtakeInterval = 100 * time.Millisecond
)

// Tick handles retries, renewals and timeouts.
func (m *Manager) Tick(now time.Duration) {
	m.proposer.Tick(now)
	m.maintainVoters(now)
	m.guardSilence(now)
	m.stepHostRecords(now)
	m.stepFencing(now)
	m.stepYielding(now)
	m.step(now)
}

// step reconciles the claims with the wanted leases.
func (m *Manager) step(now time.Duration) {
	m.loans = slices.DeleteFunc(m.loans, (*Loan).over)
	for _, u := range m.sorted {
		m.regroup(now, u)
		if u.claim != nil && u.claim.End() != NotOver {
			delete(m.claims, u.claim.number)
			u.claim, u.dirty = nil, true
			u.dropAdded(now)
		}
		if u.claim != nil { // the claim may have been adopted, or predate a reload
			u.claim.spec.Fast = u.want.Fast
			u.claim.relief = u.want.reliefRole()
			u.claim.yields = u.want.Abandoned || m.Yields() && m.yielding.units[u.unit]
		}
		switch {
		case u.claim == nil && u.wanted && u.added == nil && !u.want.NoReacquire && !u.want.Abandoned:
			m.acquire(now, u)
		case u.claim != nil && now >= u.nextPoll:
			u.nextPoll = now + pollInterval
			if u.want.mayOvertake() && !u.claim.Held(now) {
				u.nextPoll = now + overtakeInterval
				u.claim.Overtake(now)
				break
			}
			if u.claim.Held(now) || now >= u.freeSince+pollDuration {
				u.nextPoll = never
			} else if _, answered := u.claim.Wait(now); answered {
				u.claim.Refresh(now, nil)
			}
		}
	}
	m.stepObligations(now)
}

func (m *Manager) term() term { return m.proposer.arbiter.timing.term }

func (m *Manager) heartbeatInterval() time.Duration {
	return min(m.length/5, m.term().equivalent()/5, minQuietLease/2)
}

// PollVoters acquires a lease for no service, and releases it. Call poll after each step of the Manager until it is done.
func (m *Manager) PollVoters(now time.Duration) (poll func(now time.Duration) (isGranted, done bool)) {
	c := m.proposer.Claim(now, ClaimSpec{Services: []string{writeTestKey(m.proposer.node)}, Length: m.length, Guard: true})
	end := now + m.length
	return func(now time.Duration) (isGranted, done bool) {
		isGranted = c.Held(now)
		done = isGranted || now >= end
		if done {
			c.Release(now)
		}
		return isGranted, done
	}
}

// maintainVoters sends heartbeats, and bootstraps the voter set as long as this node knows none.
func (m *Manager) maintainVoters(now time.Duration) {
	every := m.heartbeatInterval()
	// A heartbeat is sent early with a large batch of renewals, which saves a wake-up.
	if now >= m.nextHeartbeat || len(m.proposer.outbox) >= manyClaims && now >= m.nextHeartbeat-every/2 {
		m.nextHeartbeat = now + every
		m.proposer.Heartbeat(now)
		m.seekSet(now)
	}
	if _, changing := m.proposer.Changing(); m.proposer.Set().Version == 0 && !changing && now >= m.nextBootstrap {
		m.nextBootstrap = now + time.Second
		_ = m.proposer.Change(now, m.file) // the configuration was validated
	}
}

// Deadline returns when Tick is next due.
func (m *Manager) Deadline() time.Duration {
	next := min(m.proposer.Deadline(), m.nextDeadline, m.nextHeartbeat, m.fencingDeadline())
	if _, changing := m.proposer.Changing(); m.proposer.Set().Version == 0 && !changing {
		next = min(next, m.nextBootstrap)
	}
	for _, u := range m.sorted {
		next = min(next, u.nextPoll)
	}
	return next
}

// Wants reports whether the unit is still wanted, in which case its services may be running.
func (m *Manager) Wants(unit string) bool {
	u := m.units[unit]
	return u != nil && u.wanted
}

// Envelopes drains the requests to be sent; see Proposer.Envelopes.
func (m *Manager) Envelopes() []Envelope { return m.proposer.Envelopes() }

// HasQuorum reports whether a majority of the voters has responded within the time for which services run without one.
func (m *Manager) HasQuorum(now time.Duration) bool {
	return m.proposer.Set().Version > 0 && m.proposer.HasQuorum(now-m.term().stopAfter()) && !m.IsBarred()
}

// Changes returns the status changes since the last call. It reports the expiry of a lease even if the caller has
// suspended Tick in order to stop renewing.
func (m *Manager) Changes(now time.Duration) (cs []Change) {
	if now >= m.nextDeadline {
		m.nextDeadline = never
		for _, u := range m.sorted {
			u.dirty = true
		}
	}
	over := false
	for _, u := range m.sorted {
		if !u.dirty {
			continue
		}
		u.dirty = false
		if !u.wanted && u.claim == nil && u.added == nil {
			delete(m.units, u.unit)
			over = true
		}
		s := u.status(now)
		for _, t := range []time.Duration{s.Deadlines.Stop, s.Deadlines.Kill, s.Deadlines.End} {
			if s.Held && t > now {
				m.nextDeadline = min(m.nextDeadline, t)
				break
			}
		}
		switch same := u.reported && s.same(&u.last); {
		case !same:
			cs = append(cs, Change{Unit: u.unit, Status: s})
		case s.Deadlines != u.last.Deadlines:
			cs = append(cs, Change{Unit: u.unit, Status: s, Renewed: true})
		}
		u.last, u.reported = s, true
	}
	if over {
		m.sorted = slices.DeleteFunc(m.sorted, func(u *unitLease) bool { return m.units[u.unit] != u })
	}
	return cs
}

func (u *unitLease) status(now time.Duration) (s Status) {
	c := u.claim
	if c == nil || !u.wanted {
		return s
	}
	switch {
	case c.resumes() && now < c.until:
		// The adopted lease still counts. Its Stop deadline is ignored, since it says nothing about whether the voters
		// respond to this process.
		s.Held, s.Deadlines, s.Epochs = true, u.adopted, map[string]uint64{}
		s.Ending = now >= s.Deadlines.Kill
		for i, name := range c.spec.Services {
			s.Epochs[name] = c.spec.Running[i]
		}
		return s
	case c.Held(now):
		s.Held, s.Deadlines, s.Epochs = true, c.Deadlines(), u.epochs()
		s.Ending = now >= s.Deadlines.Stop
		s.Yielded = s.Ending && c.yielded && !u.want.Abandoned
		return s
	}
	if c.unproven != nil {
		s.Unproven = c.unproven[0].Record.Holder
		s.UnprovenService = c.unproven[0].Service
	}
	switch wait, known := c.Wait(now); {
	case !known && u.last.Free > now: // a new Read is in flight
		s.Holder, s.Free, s.holderLength = u.last.Holder, u.last.Free, u.last.holderLength
	case known && wait > 0:
		s.Free = now + wait
		for _, e := range c.Entries() {
			if e.Record.Holder != "" {
				s.Holder, s.holderLength = e.Record.Holder, e.Record.Length
			}
		}
	}
	return s
}

// epochs returns the epochs of the held services. It reuses the last map if they are unchanged.
func (u *unitLease) epochs() map[string]uint64 {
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
func (m *Manager) BootstrapConflict() string {
	if m.proposer.set.Version > 0 || len(m.proposer.conflicts) == 0 {
		return ""
	}
	return slices.Min(slices.Collect(maps.Values(m.proposer.conflicts)))
}
