package host

import (
	"maps"
	"slices"
	"strings"
	"time"

	"srr/internal/lease"
	"srr/internal/node"
	"srr/internal/service"
)

// Quorum is who votes in a run, and for how long leases last. Questions and answers travel over
// the same links as everything else.
type Quorum struct {
	Voters []lease.Member
	Length time.Duration
	Hosts  map[string]*Host
}

// Continue has the voters begin as if they had just granted these leases.
func (q *Quorum) Continue(held []lease.Entry) {
	set := lease.Set{Version: 1, Members: slices.Clone(q.Voters)}
	for i := range set.Members {
		set.Members[i].StorageID = lease.StorageID{2, byte(i)} // of who never answers
		if h := q.Hosts[set.Members[i].Node]; h != nil {
			set.Members[i].StorageID = h.voterState()
		}
	}
	for _, h := range q.Hosts {
		h.ballots = ballots{lease.Head{StorageID: h.voterState(), Set: set, Longest: q.Length}, map[string]lease.Entry{}}
		for _, e := range held {
			h.ballots.entries[e.Service] = e
		}
	}
}

// Holds says that the machine has the lease of a unit, which srrd there finds when it begins.
func (h *Host) Holds(u service.Unit, epochs map[string]uint64) {
	now, length := h.Now().Boot, h.env.Quorum.Length
	h.guard(u.String(), u, lease.Status{Held: true, Epochs: epochs, Deadlines: lease.Deadlines{
		Stop: now + length/2, Kill: now + length*85/100, Reset: now + length*95/100, End: now + length,
	}})
}

// voterState is what the voter of a machine has on its disk at first.
func (h *Host) voterState() lease.StorageID {
	return lease.StorageID{1, byte(h.ID >> 24), byte(h.ID >> 16), byte(h.ID >> 8), byte(h.ID)}
}

// ballots are what the voter of a machine has on its disk. That one keeps what it says: voters
// that forget are played by internal/lease/leasetest.
type ballots struct {
	head    lease.Head
	entries map[string]lease.Entry
}

// startVoter begins to vote with what is on the disk.
func (h *Host) startVoter() {
	q := h.env.Quorum
	if q == nil || !slices.ContainsFunc(q.Voters, func(m lease.Member) bool { return m.Node == h.Name }) {
		return
	}
	if h.ballots.entries == nil {
		h.ballots = ballots{lease.Head{StorageID: h.voterState()}, map[string]lease.Entry{}}
	}
	var all []lease.Entry
	for _, e := range h.ballots.entries {
		all = append(all, e)
	}
	h.daemon.voter = lease.NewVoter(h.Now().Boot, h.ballots.head, all, q.Voters)
}

// leases are what a srrd does about strict services.
type leases struct {
	d        *daemon
	holdings *lease.Manager
	units    map[string]service.Unit
	wakeAt   time.Duration
	lost     bool
}

// startLeases goes on with what the last srrd has left.
func (d *daemon) startLeases() {
	h, q := d.host, d.host.env.Quorum
	if q == nil || !slices.ContainsFunc(h.services, func(s service.Spec) bool { return s.Strict }) {
		return
	}
	now := d.now().Boot
	asker := lease.NewProposer(h.Name, uint64(h.boots)<<48|uint64(d.life)<<32, lease.Set{Members: q.Voters})
	d.leases = &leases{d: d, holdings: lease.NewManager(now, asker, q.Voters, q.Length), units: map[string]service.Unit{}, wakeAt: -1}
	for i := range h.services {
		u := h.services[i].Unit()
		d.leases.units[u.String()] = u
	}
	for _, name := range slices.Sorted(maps.Keys(h.fenced)) {
		f := h.fenced[name]
		if f.status.Deadlines.Kill > now {
			d.leases.holdings.Adopt(now, name, f.services, lease.Held{Epochs: f.status.Epochs, At: f.status.Deadlines})
		}
	}
	d.leases.turn()
}

// want takes what the core wants.
func (l *leases) want(wants map[service.Unit]node.WantLease) {
	if l == nil {
		return
	}
	wanted := map[string]lease.Want{}
	for u, w := range wants {
		wanted[u.String()] = lease.Want{Services: w.Services, Free: w.Free, NoReacquire: w.Kept}
	}
	l.holdings.Set(l.d.now().Boot, wanted)
	maps.DeleteFunc(l.d.host.fenced, func(name string, _ *fenced) bool { return !l.holdings.Wants(name) })
	l.turn()
}

// turn does what is due, sends what there is to say, and tells the core what has come of it.
func (l *leases) turn() {
	h, now := l.d.host, l.d.now().Boot
	for _, name := range l.holdings.Overtaken() {
		l.d.tell(node.Superseded{Unit: l.units[name]})
	}
	l.holdings.Tick(now)
	for _, letter := range l.holdings.Envelopes() {
		h.askVoter(l.d, letter)
	}
	l.tell()
	at := max(h.clock.when(min(l.holdings.Deadline(), now+time.Hour)), h.now())
	if l.wakeAt >= h.now() && l.wakeAt <= at {
		return
	}
	l.wakeAt = at
	l.d.after(at-h.now(), func() {
		if l.wakeAt == at {
			l.wakeAt = -1
			l.d.unfrozen(l.turn)
		}
	})
}

func (l *leases) tell() {
	now := l.d.now().Boot
	cs := l.holdings.Changes(now)
	slices.SortFunc(cs, func(a, b lease.Change) int { return strings.Compare(a.Unit, b.Unit) })
	for _, c := range cs {
		if l.d.host.guard(c.Unit, l.units[c.Unit], c.Status); c.Renewed {
			continue
		}
		s := &c.Status
		l.d.tell(node.Leased{Unit: l.units[c.Unit], Lease: node.Lease{
			Held: s.Held, Ending: s.Ending, Epochs: s.Epochs, Holder: s.Holder, Free: s.Free,
		}})
	}
	if lost := !l.holdings.HasQuorum(now) && now > l.d.beganAt+l.d.host.env.Quorum.Length/2; lost != l.lost {
		l.lost = lost
		l.d.tell(node.Quorum{Lost: lost})
	}
}

// askVoter carries a question to a voter, and its answer back.
func (h *Host) askVoter(asking *daemon, letter lease.Envelope) {
	to := h.env.Quorum.Hosts[letter.To.Node]
	if to == nil {
		return // it never answers
	}
	h.passes(to, func() {
		d := to.daemon
		if d == nil || d.voter == nil {
			return
		}
		d.unfrozen(func() {
			if d.leases != nil {
				d.voter.ObserveSet(d.leases.holdings.Voters())
			}
			a, save := d.voter.Handle(d.now().Boot, h.Name, &letter.Request)
			answer := func() {
				to.passes(h, func() {
					if h.daemon == asking {
						asking.unfrozen(func() {
							asking.leases.holdings.HandleResponse(asking.now().Boot, to.Name, &a)
							asking.leases.turn()
						})
					}
				})
			}
			if save.Head != nil {
				d.unwritten = append(d.unwritten, save)
			}
			to.writeBallots(d, answer)
		})
	})
}

// writeBallots has a voter speak only when all that it has said is on the disk. If that does
// not take it, the voter is silent, and whoever asked will ask again.
func (h *Host) writeBallots(d *daemon, then func()) {
	if len(d.unwritten) == 0 {
		then()
		return
	}
	if !h.Writes() {
		return
	}
	n := len(d.unwritten)
	d.after(h.env.between(500*time.Microsecond, 5*time.Millisecond), func() {
		for ; n > 0 && len(d.unwritten) > 0; n-- {
			save := d.unwritten[0]
			d.unwritten = d.unwritten[1:]
			h.ballots.head = *save.Head
			for _, e := range save.Entries {
				h.ballots.entries[e.Service] = e
			}
		}
		h.writeBallots(d, then)
	})
}

// passes lets a message arrive, if there is a way.
func (h *Host) passes(to *Host, arrive func()) {
	if h == to {
		h.after(0, arrive)
		return
	}
	if !h.Router.Joined(to.Router) {
		return
	}
	to.after(h.env.between(200*time.Microsecond, 2*time.Millisecond), arrive)
}

// fenced is a unit that ends by itself when its lease does: another process than srrd sees to
// that.
type fenced struct {
	services []string
	status   lease.Status
	armed    bool
}

// guard moves the deadline of a unit.
func (h *Host) guard(name string, u service.Unit, s lease.Status) {
	f := h.fenced[name]
	if !s.Held {
		return // the last deadline stays until the core says that nothing runs
	}
	if f == nil {
		f = &fenced{}
		for i := range h.services {
			if h.services[i].Unit() == u {
				f.services = append(f.services, h.services[i].Name)
			}
		}
		h.fenced[name] = f
	}
	if f.status = s; !f.armed {
		f.armed = true
		h.fence(name, f)
	}
}

func (h *Host) fence(name string, f *fenced) {
	due := f.status.Deadlines.Kill
	h.after(max(h.clock.when(due)-h.now(), 0), func() {
		switch {
		case h.fenced[name] != f:
		case f.status.Deadlines.Kill > h.Now().Boot:
			h.fence(name, f)
		default:
			delete(h.fenced, name)
			for _, s := range f.services {
				h.setRoute(s, false, false)
				h.Die(s)
			}
			if h.daemon != nil {
				h.daemon.routesDueAtBeat()
			}
		}
	})
}

// LeaseOutlivesPause is for how long after its last pause the machine may take an expired lease for valid:
// a whole lease if its clocks stood still.
func (h *Host) LeaseOutlivesPause() time.Duration { return h.staleLease }

// Killable reports whether a kill by srrd ends a service at once. A resource needs its `stop`.
func (h *Host) Killable(name string) bool {
	return !h.spec(name).Resource() && h.behaviour(name, service.Stop) == Works
}
