package leases

import (
	"maps"
	"slices"
	"strings"
	"time"

	"srr/internal/lease"
)

// pairedKinds are the kinds of schedules that run with a storage witness.
var pairedKinds = []kind{surviving, faulty, changing, surviving, mirrored, fenced, changing, recovering, restored, stalling}

// RunPaired is Run for two servers with a storage witness.
func RunPaired(seed uint64, log *strings.Builder) *Violation {
	return newPairedWorld(seed, log).play()
}

func newPairedWorld(seed uint64, log *strings.Builder) *world {
	w := newWorld(seed, log)
	w.useWitness()
	drawn := pairedKinds[seed%uint64(len(pairedKinds))]
	w.kind = drawn
	w.witness.lies = w.random.IntN(3) == 0
	if w.random.IntN(4) == 0 {
		w.witness.earlier[w.random.IntN(2)] = true
	}
	w.planKind()
	switch drawn {
	case stalling, restored:
		return w
	case recovering:
		w.witness.faults = 0 // a recovery must follow in time
		return w
	}
	from := length
	if w.kind == fenced {
		from = commissioned
	}
	for range w.random.IntN(6) {
		w.at(w.between(from, w.mended), w.breakWitness)
	}
	for range w.random.IntN(10) {
		w.at(w.between(from, w.mended), w.provokeTie)
	}
	for range w.random.IntN(4) {
		w.at(w.between(from, w.mended-length), w.stopInOrder)
	}
	return w
}

// stopInOrder lets a server hand its vote over. Its srrd exits at any step of that, and starts again later.
func (w *world) stopInOrder() {
	h := w.hosts[w.random.IntN(2)]
	h.process(h.life, func() {
		life := h.life
		if !h.proposer.HandOverVote(h.clock()) {
			return
		}
		w.logf("%s hands its vote over", h.name)
		w.at(w.now()+w.between(0, w.between(0, length/10)), func() {
			if h.life != life {
				return
			}
			h.kill()
			w.at(min(w.now()+w.between(0, 2*length), w.mended), func() {
				if h.on && h.voter == nil {
					h.start()
				}
			})
		})
	})
}

// provokeTie cuts the link between the servers, and delays their accesses so that both bid at once. One of them may
// then restart in the middle of the race.
func (w *world) provokeTie() {
	a, b := w.hosts[0], w.hosts[1]
	resume, end := min(w.now()+length, w.mended), min(w.now()+w.between(length, 4*length), w.mended)
	w.logf("the link is cut until %v, and the storage hangs until %v", end, resume)
	a.cut[1], b.cut[0] = true, true
	w.at(w.now()+length/6, func() { w.witness.hung[0], w.witness.hung[1] = resume, resume })
	w.at(end, func() { a.cut[1], b.cut[0] = false, false })
	if h := w.hosts[w.random.IntN(2)]; w.random.IntN(2) == 0 {
		w.at(min(resume+w.between(0, w.between(0, length/2)), w.mended), func() {
			if h.on && h.voter != nil {
				w.logf("%s: srrd restarts", h.name)
				h.kill()
				h.start()
			}
		})
	}
}

// otherPair returns other voters for a cluster that can use a storage witness, and configures them on all hosts.
func (w *world) otherPair(current []lease.Member) []lease.Member {
	next := w.pairOf(0, 1+2*(w.random.IntN(4)/3), witnessDevices[w.random.IntN(len(witnessDevices))])
	if w.random.IntN(3) == 0 {
		next[2] = w.hosts[2].member()
	}
	for _, h := range w.hosts {
		h.file = slices.Clone(next)
		h.process(h.life, func() { h.proposer.Configure(h.file, lease.Timing{Length: length}) })
	}
	for i := range next {
		if k := slices.IndexFunc(current, func(m lease.Member) bool { return m.Place() == next[i].Place() }); k >= 0 {
			next[i] = current[k]
		}
	}
	return next
}

// mayLoseInPair reports whether the other server can do without a host for good: it votes alone, or can win the race.
func (w *world) mayLoseInPair(h *host, works, next *lease.Set) bool {
	decided := slices.ContainsFunc(w.hosts, func(o *host) bool { return o.voter != nil && o.voter.Head().Next.Version > works.Version })
	return works.Version == next.Version && !decided && works.Alone() != h.name && w.witness.bid[h.index] < works.Version
}

// checkPairRestored checks that no server is left to vote alone, and that both have evidence that the storage works.
func (w *world) checkPairRestored() {
	works, _ := w.newest()
	if !works.Storage.IsStorage() || slices.ContainsFunc(w.hosts, func(h *host) bool { return h.lost }) {
		return
	}
	if works.Alone() != "" {
		w.fail("still-alone", "%s still votes alone, and nothing has failed for a while", works.Alone())
	}
	for _, h := range w.hosts {
		if !slices.Contains(names(works.Members), h.name) {
			continue
		}
		for _, v := range h.proposer.VoterStatuses(h.clock()) {
			if v.IsStorage() && (!v.Responding || v.Unknown) {
				w.fail("no-evidence", "%s has no evidence that the storage works: %s", h.name, v.Fault)
			}
		}
	}
}

// planClone gives one server a copy of the storage, and later cuts the link between the servers. They must have noticed.
func (w *world) planClone() {
	w.calm = true
	w.truth.units["one"] = &unit{services: []string{"one"}, hosts: []int{0, 1}}
	w.operate(w.hosts[0])
	w.at(5*length, func() {
		d := w.witness.devices[witnessDevices[0]]
		w.witness.clone = &witnessDevice{id: d.id, blocks: maps.Clone(d.blocks), shown: map[int][]byte{}}
		w.settle()
	})
	w.at(9*length, func() { w.hosts[0].cut[1], w.hosts[1].cut[0] = true, true })
	w.kind, w.ends = surviving, 13*length
}

// The single faults that two servers and a storage witness must survive.
const (
	holderOff = iota
	holderIsolated
	standbyOff
	standbyIsolated
	standbySlow
	linkCut
	storageDown
	storageHung
	standbyAndGatewayOff
	standbyOffOnSlowStorage
	standbyStopsWithoutStorage
	singleFaults
)

// planSurvival draws general faults and a calm, after which one part fails for good. If that is the holder, the other
// server takes over within 1.2 leases. Otherwise the holder never begins to stop.
func (w *world) planSurvival() {
	w.longest = length
	w.plan()
	delete(w.truth.units, "one")
	u := w.truth.units["pair"]
	u.hosts = []int{0, 1}
	fault := w.random.IntN(singleFaults)
	w.at(w.ends+w.between(0, length/10), func() {
		w.checkEnd()
		w.checkPairRestored()
		if i := slices.IndexFunc(w.hosts, u.active); i >= 0 {
			w.failForGood(fault, u, w.hosts[i], w.hosts[1-i])
		}
	})
	w.ends += 3 * length
}

func (w *world) failForGood(fault int, u *unit, holder, standby *host) {
	w.logf("single fault %d, with the holder %s", fault, holder.name)
	const forever = time.Hour
	switch fault {
	case holderOff:
		holder.powerOff()
	case holderIsolated:
		w.isolate(holder, true, true)
	case standbyOff:
		standby.powerOff()
	case standbyIsolated:
		w.isolate(standby, true, true)
	case standbySlow:
		standby.slowSince = w.now()
	case linkCut:
		holder.cut[standby.index], standby.cut[holder.index] = true, true
	case storageDown:
		w.witness.down = [5]time.Duration{forever, forever}
	case storageHung:
		w.witness.hung = [5]time.Duration{forever, forever}
	case standbyAndGatewayOff:
		standby.powerOff()
		holder.cut[4] = !slices.Contains(w.witness.earlier[:], true) // an earlier version takes itself for isolated
	case standbyOffOnSlowStorage:
		w.witness.delay = w.between(length/40, length/8)
		w.ends += 3 * length
		w.at(w.now()+3*length+w.between(0, length), func() {
			if isUnusable := func(v lease.VoterStatus) bool { return v.Unknown || v.Fault != "" }; !slices.ContainsFunc(holder.proposer.VoterStatuses(holder.clock()), isUnusable) {
				standby.powerOff()
			}
		})
	case standbyStopsWithoutStorage:
		w.witness.hung = [5]time.Duration{forever, forever}
		standby.process(standby.life, func() { standby.proposer.HandOverVote(standby.clock()) })
		w.at(w.now()+length/10, standby.powerOff)
	}
	if fault <= holderIsolated {
		w.at(w.now()+length*12/10, func() {
			if !u.active(standby) {
				w.fail("no-takeover", "%s has not taken over within 1.2 leases", standby.name)
			}
		})
		return
	}
	w.after = func() {
		if u.runs[holder.index].until-holder.clock() < length/2 {
			w.fail("healthy-holder-stops", "%s has not renewed for half a lease", holder.name)
		}
	}
}
