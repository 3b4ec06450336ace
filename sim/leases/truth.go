package leases

import (
	"maps"
	"slices"
	"time"

	"srr/internal/lease"
)

// truth is the ground truth of which units run, independent of any node's view.
type truth struct {
	units    map[string]*unit
	promised map[seat]lease.Ballot
	written  map[seat]time.Duration // when the voter handled the last Write or Renew that it has responded to
}

// seat is a service at a voter of one set. Promises of an earlier set do not carry over.
type seat struct {
	voter   lease.StorageID
	set     uint64
	service string
}

// granted checks a request that a voter has accepted at a time.
func (t *truth) granted(h, to *host, q *lease.Request, at time.Duration) {
	if head := &h.disk.head; !slices.ContainsFunc(head.Set.Members, func(m lease.Member) bool { return m.StorageID == head.StorageID }) {
		h.world.fail("stranger-votes", "the voter of %s has lost its disk and votes, and nobody has let it in", h.name)
	}
	if h.reservedIn != q.Set { // other sets may have decided without it
		h.reserved, h.reservedIn, h.quiet = map[string]time.Duration{}, q.Set, 0
	}
	if q.Kind == lease.Prepare && (at < h.quiet || h.behind) {
		h.world.fail("broken-promise", "the voter of %s promises %s a ballot, and may have forgotten what it promised before", h.name, to.name)
	}
	for _, e := range q.Entries {
		b, s := q.Ballot, seat{q.StorageID, q.Set, e.Service}
		if q.Kind != lease.Prepare {
			b = e.Record.Ballot
		}
		if q.Kind != lease.Prepare && at >= t.written[s] { // the response to a Renew may overtake that to a Write
			t.written[s] = at
			delete(h.reserved, e.Service)
			if e.Record.Holder != "" {
				h.reserved[e.Service] = at + e.Record.Length*105/100/(1000+h.drift)*1000
			}
		}
		if last := t.promised[s]; b.Compare(last) < 0 {
			h.world.fail("broken-promise", "the voter of %s takes %s from ballot %v, and had promised %v", h.name, e.Service, b, last)
		}
		if q.Kind != lease.Renew { // it must keep earlier promises, and makes none
			t.promised[s] = b
		}
	}
}

// unit is one or several services that run together.
type unit struct {
	services []string
	hosts    []int // where it may run
	runs     [5]running
	epochs   []uint64 // the highest of each service
	last     proof
	history  history
	steady   running // the holder once the cluster has settled
}

// running is a unit's run on a host. It ends at its deadline, as the enforcer ensures.
type running struct {
	epochs []uint64
	until  time.Duration // of the host's clock
}

// proof identifies the last holder, which has stopped if its host has rebooted since.
type proof struct {
	host   *host
	boot   time.Duration
	epochs []uint64
}

func (p *proof) stopped() bool { return p.host != nil && (!p.host.on || p.host.boot != p.boot) }

func (t *truth) names() []string { return slices.Sorted(maps.Keys(t.units)) }

func (u *unit) wants(h *host) bool { return slices.Contains(u.hosts, h.index) }

// active reports whether the unit runs on the host.
func (u *unit) active(h *host) bool { return h.on && u.runs[h.index].until > h.clock() }

// held notes that a claim allows the unit to run, and reports whether with new epochs.
func (u *unit) held(h *host, j *job) bool {
	r := running{until: j.until(), epochs: make([]uint64, len(u.services))}
	for i, s := range u.services {
		r.epochs[i] = j.record(s).Epoch
	}
	if most := h.clock() + j.length(); r.until > most {
		h.world.fail("too-long", "%s counts on %v until %v; a voter that restarts remembers it until %v", h.name, u.services, r.until, most)
	}
	was := u.runs[h.index]
	u.runs[h.index] = r
	if slices.Equal(was.epochs, r.epochs) {
		if was.until <= h.clock() {
			h.world.fail("came-back", "%s runs %v again with %v, which had ended", h.name, u.services, r.epochs)
		}
		return false
	}
	h.world.logf("%s runs %v with %v until %v", h.name, u.services, r.epochs, h.real(r.until))
	for i, e := range r.epochs {
		if e <= u.epochs[i] {
			h.world.fail("old-epoch", "%s takes %s with epoch %d after %d", h.name, u.services[i], e, u.epochs[i])
		}
		u.epochs[i] = e
	}
	u.last = proof{h, h.boot, r.epochs}
	return true
}

// check checks the safety properties.
func (w *world) check() {
	for _, u := range w.truth.units {
		var first *host
		for _, i := range u.hosts {
			h := w.hosts[i]
			switch {
			case !u.active(h):
			case first == nil:
				first = h
			default:
				w.fail("two-holders", "%v runs on %s and on %s", u.services, first.name, h.name)
			}
		}
	}
}

// holder is where the unit runs.
func (w *world) holder(u *unit) running {
	for _, i := range u.hosts {
		if u.active(w.hosts[i]) {
			return u.runs[i]
		}
	}
	return running{}
}

// settle records the holders once the cluster has been healthy for a while.
func (w *world) settle() {
	for _, name := range w.truth.names() {
		u := w.truth.units[name]
		u.steady = w.holder(u)
		if u.steady.epochs == nil {
			w.fail("nobody", "nobody runs %v, and nothing has failed for a while", u.services)
		}
	}
}

// checkEnd checks liveness: each holder has kept its unit despite competing proposers.
func (w *world) checkEnd() {
	for _, name := range w.truth.names() {
		u := w.truth.units[name]
		if now := w.holder(u); !slices.Equal(now.epochs, u.steady.epochs) {
			w.fail("disturbed", "the holder of %v was disturbed: epochs %v, then %v", u.services, u.steady.epochs, now.epochs)
		}
		w.checkVoters(u)
		if w.kind == recovering {
			continue // values that only lost voters knew are lost
		}
		if why := u.history.check(); why != "" {
			for _, o := range u.history.operations {
				w.logf("%+v", *o)
			}
			w.fail("linearizable", "%v: %s", u.services, why)
		}
	}
}

// checkVoters checks that every voter accepts the holder's renewals again, so that it survives the loss of another.
func (w *world) checkVoters(u *unit) {
	works, _ := w.newest()
	for _, m := range works.Members {
		for _, h := range w.hosts {
			if !h.on || h.disk.head.StorageID != m.StorageID {
				continue
			}
			for i, s := range u.services {
				if e := h.disk.entry(s); e.Promised != e.Record.Ballot || e.Record.Epoch != u.steady.epochs[i] {
					w.fail("lost-voter", "the voter of %s does not count for the holder of %s: %+v", h.name, s, e)
				}
			}
		}
	}
}
