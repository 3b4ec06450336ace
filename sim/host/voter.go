package host

import (
	"slices"
	"time"

	"srr/internal/lease"
	"srr/internal/lease/driver"
	"srr/internal/service"
)

// Quorum has the voters and the lease time of a run. Vote messages travel over the same links as all others.
type Quorum struct {
	Voters   []lease.Member
	Length   time.Duration
	StopTime time.Duration // as in lease.Timing
	Hosts    map[string]*Host

	// With a storage witness among the voters:
	Alone        string // the server that has won the race before the run
	StorageFault string // the result of every access; empty: it works
	blocks       [lease.StorageBlocks][]byte
}

// Continue initializes the voters as if they had just granted these leases.
func (q *Quorum) Continue(held []lease.Entry) {
	set := lease.NewSet(slices.Clone(q.Voters))
	set.Version = 1
	for i := range set.Members {
		set.Members[i].StorageID = lease.StorageID{2, byte(i)} // a voter outside the simulation
		if h := q.Hosts[set.Members[i].Node]; h != nil {
			set.Members[i].StorageID = h.storageID()
		}
	}
	q.continuePair(&set)
	for _, h := range q.Hosts {
		h.ballots = ballots{lease.Head{StorageID: h.storageID(), Set: set, Longest: q.Length}, map[string]lease.Entry{}}
		if h.Name == set.Absent.Node { // it has learned that it no longer votes
			h.ballots.head.Next = set
			h.ballots.head.Sealed = true
		}
		for _, e := range held {
			h.ballots.entries[e.Service] = e
		}
	}
}

// Holds gives the host the lease of a unit, which srrd adopts when it starts.
func (h *Host) Holds(u service.Unit, epochs map[string]uint64) {
	timing := lease.Timing{Length: h.env.Quorum.Length, StopTime: h.env.Quorum.StopTime}
	h.enforce(u.String(), driver.Enforced{Epochs: epochs, At: timing.Deadlines(h.Now().Boot)})
}

// storageID identifies the disk of the voter on this host.
func (h *Host) storageID() lease.StorageID {
	return lease.StorageID{1, byte(h.ID >> 24), byte(h.ID >> 16), byte(h.ID >> 8), byte(h.ID)}
}

// ballots is the durable state of a voter. It is never lost: sim/leases simulates that.
type ballots struct {
	head    lease.Head
	entries map[string]lease.Entry
}

// startVoter starts the voter from its durable state.
func (h *Host) startVoter() {
	q := h.env.Quorum
	if q == nil || !slices.ContainsFunc(q.Voters, func(m lease.Member) bool { return m.Node == h.Name }) {
		return
	}
	if h.ballots.entries == nil {
		h.ballots = ballots{lease.Head{StorageID: h.storageID()}, map[string]lease.Entry{}}
	}
	var all []lease.Entry
	for _, e := range h.ballots.entries {
		all = append(all, e)
	}
	h.daemon.voter = lease.NewVoter(h.Now().Boot, h.ballots.head, all, q.Voters)
}

// askVoter delivers a request to a voter, and its response back.
func (h *Host) askVoter(asking *daemon, envelope lease.Envelope) {
	to := h.env.Quorum.Hosts[envelope.To.Node]
	if to == nil || h.rejected(&envelope.Request) {
		return // it never responds
	}
	h.deliver(to, func() {
		d := to.daemon
		if d == nil || d.voter == nil {
			return
		}
		d.unfrozen(func() {
			if d.leases != nil {
				d.voter.ObserveSet(d.leases.manager.Voters())
			}
			d.voter.Durable(to.ballots.head.Saves)
			a, save := d.voter.Handle(d.now().Boot, h.Name, &envelope.Request)
			if len(d.unwritten) > 0 && !to.Writes() {
				a.ReportWriteFault(&envelope.Request, lease.StuckWrite)
			}
			respond := func() {
				to.deliver(h, func() {
					if h.daemon == asking {
						asking.unfrozen(func() {
							asking.leases.manager.HandleResponse(asking.now().Boot, to.Name, &a)
							asking.leases.turn()
						})
					}
				})
			}
			if save.Head != nil {
				d.unwritten = append(d.unwritten, save)
			}
			if a.Saves > to.ballots.head.Saves {
				to.writeBallots(d, respond)
				return
			}
			respond()
			to.writeBallots(d, func() {}) // retries failed writes
		})
	})
}

// writeBallots delays a response until the voter's state is durable. If the disk fails, there is no
// response, and the proposer retries.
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

// deliver delivers a message, if the network has a path.
func (h *Host) deliver(to *Host, arrive func()) {
	if h == to {
		h.after(0, arrive)
		return
	}
	if !h.Router.Joined(to.Router) {
		return
	}
	to.after(h.env.between(200*time.Microsecond, 2*time.Millisecond), arrive)
}
