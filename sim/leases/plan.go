package leases

import (
	"slices"
	"time"

	"srr/internal/lease"
)

// plan draws the schedule of a run.
func (w *world) plan() {
	w.truth.units["one"] = &unit{services: []string{"one"}, hosts: []int{0, 1, 3}}
	w.truth.units["pair"] = &unit{services: []string{"pair-a", "pair-b"}, hosts: []int{0, 1, 2}}
	for _, h := range w.hosts {
		w.at(w.between(0, time.Second), func() { w.operate(h) })
	}
	switch w.kind {
	case restored:
		for t := 2 * length; t < healed-3*length; t += 4 * length {
			w.at(t+w.between(0, length), w.restoreBackup)
		}
	default:
		for range 5 + w.random.IntN(25) {
			w.at(w.between(length, healed), w.fault)
		}
	}
	w.at(healed, w.heal)
	w.at(settled, w.settle)
}

func (w *world) heal() {
	w.logf("everything is mended")
	w.loss, w.calm = 0, true
	for _, h := range w.hosts {
		clear(h.cut)
		h.frozen = 0
		h.powerOn()
		if h.on && h.voter == nil {
			h.start()
		}
	}
}

// any draws a host, and mostly one of the two servers of a storage witness.
func (w *world) any() *host {
	if w.witness != nil && w.random.IntN(2) == 0 {
		return w.hosts[w.random.IntN(2)]
	}
	return w.hosts[w.random.IntN(len(w.hosts))]
}

// fault injects a fault, and repairs it some time later.
func (w *world) fault() {
	h, o := w.any(), w.any()
	after := func(most time.Duration, mend func()) { w.at(min(w.now()+w.between(0, most), w.mended), mend) }
	switch w.random.IntN(10) {
	case 0, 1:
		h.powerOff()
		if w.kind == changing && w.random.IntN(3) == 0 && w.mayLose(h) {
			w.logf("%s loses its disk", h.name)
			h.wipe()
		}
		after([]time.Duration{time.Millisecond, 3 * length}[w.random.IntN(2)], h.powerOn)
	case 2:
		if h.on && h.voter != nil {
			w.logf("%s: srrd is killed", h.name)
			h.kill()
			after(length, func() {
				if h.on && h.voter == nil {
					h.start()
				}
			})
		}
	case 3:
		h.frozen = w.now() + w.between(0, 2*length)
		w.logf("%s: srrd stands still until %v", h.name, h.frozen)
	case 4, 5:
		out, in := w.random.IntN(3) > 0, w.random.IntN(3) > 0
		w.logf("%s is cut off: out %v, in %v", h.name, out, in)
		w.isolate(h, out, in)
		after(3*length, func() { w.isolate(h, false, false) })
	case 6, 7:
		w.logf("%s and %s do not hear each other", h.name, o.name)
		h.cut[o.index], o.cut[h.index] = true, true
		after(4*length, func() { h.cut[o.index], o.cut[h.index] = false, false })
	case 8:
		w.loss = w.random.IntN(40)
		after(3*length, func() { w.loss = 0 })
	case 9:
		end := min(w.now()+w.between(0, 2*length), w.mended)
		for _, s := range []*host{h, o, w.any()} {
			w.logf("%s: the disk stalls until %v", s.name, end)
			s.diskStall = end
		}
	}
}

func (w *world) isolate(h *host, out, in bool) {
	for _, o := range w.hosts {
		if o != h {
			h.cut[o.index], o.cut[h.index] = out, in
		}
	}
}

// newest returns the working voter set, and the one that may follow it.
func (w *world) newest() (works, next lease.Set) {
	for _, h := range w.hosts {
		for _, s := range []lease.Set{h.disk.head.Set, h.disk.head.Next} {
			begun := 0
			for _, m := range s.Members {
				if v := w.hosts[slices.IndexFunc(w.hosts, func(o *host) bool { return o.name == m.Node })]; v.disk.head.StorageID == m.StorageID && v.disk.head.Set.Version == s.Version {
					begun++
				}
			}
			if begun > len(s.Members)/2 && s.Version > works.Version {
				works = s
			}
			if s.Version > next.Version {
				next = s
			}
		}
	}
	return works, next
}

// alive counts the members of a set that have not lost their disk.
func (w *world) alive(s lease.Set) int {
	n := 0
	for _, m := range s.Members {
		if slices.ContainsFunc(w.hosts, func(h *host) bool { return h.disk.head.StorageID == m.StorageID }) {
			n++
		}
	}
	return n
}

// mayLose reports whether a majority is left without the disk of a host.
func (w *world) mayLose(h *host) bool {
	works, next := w.newest()
	for _, s := range []lease.Set{works, next} {
		if s.Version == 0 || w.alive(s) < len(s.Members) {
			return false
		}
	}
	if works.Storage.IsStorage() || next.Storage.IsStorage() {
		return w.mayLoseInPair(h, &works, &next)
	}
	return true
}

// restoreBackup restores the disk of a voter from an earlier backup. It does that to one voter at a time, and only where the
// others can detect it.
func (w *world) restoreBackup() {
	h := w.any()
	if h.old.entries != nil && w.mayLose(h) {
		h.powerOff()
		w.logf("%s is put back", h.name)
		h.behind = h.disk.head.Saves > h.old.head.Saves
		h.disk = h.old.copy()
		w.at(w.now()+w.between(0, length), h.powerOn)
	}
	for _, o := range w.hosts {
		if o != h && o.on {
			o.old = o.disk.copy()
		}
	}
}

// operate models the operator at one host, who bootstraps the set, readmits voters that have lost their disks, and
// occasionally changes the voters.
func (w *world) operate(h *host) {
	w.at(w.now()+w.between(length/2, 3*length), func() { w.operate(h) })
	if !h.on || h.voter == nil || w.now() < h.frozen {
		return
	}
	if _, changing := h.proposer.Changing(); changing {
		return
	}
	set := h.proposer.Set()
	members := slices.Clone(set.Listed())
	if set.Version > 0 {
		lost := -1
		for i, m := range members {
			if !set.Storage.IsStorage() && w.hosts[slices.IndexFunc(w.hosts, func(o *host) bool { return o.name == m.Node })].disk.head.StorageID != m.StorageID {
				lost = i
			}
		}
		switch {
		case lost >= 0:
			members[lost].StorageID = lease.StorageID{}
		case w.kind != changing || w.now() > healed || w.random.IntN(3) > 0:
			return
		case w.witness != nil:
			members = w.otherPair(members)
			if i := slices.Index(members, set.Absent); i >= 0 { // as srrd does, since it may have lost its state
				members[i].StorageID = lease.StorageID{}
			}
		default:
			members = w.others(members)
		}
	}
	h.process(h.life, func() {
		w.logf("%s: let %v vote", h.name, names(members))
		if err := h.proposer.Change(h.clock(), members); err != nil {
			w.fail("change", "%v", err)
		}
	})
}

// changeVoters makes one host change the voter set.
func (w *world) changeVoters(by int, voters ...int) {
	h := w.hosts[by]
	h.process(h.life, func() {
		var members []lease.Member
		for _, i := range voters {
			m := w.hosts[i].member()
			for _, old := range h.proposer.Set().Members {
				if old.Node == m.Node {
					m = old
				}
			}
			members = append(members, m)
		}
		w.logf("%s: let %v vote", h.name, names(members))
		if err := h.proposer.Change(h.clock(), members); err != nil {
			w.fail("change", "%v", err)
		}
	})
}

func names(members []lease.Member) (ns []string) {
	for _, m := range members {
		ns = append(ns, m.Node)
	}
	return ns
}

// others returns another list of voters: with one replaced, or grown to five, or shrunk to three.
func (w *world) others(members []lease.Member) []lease.Member {
	if len(members) == 5 {
		return members[:3]
	}
	var free []lease.Member
	for _, h := range w.hosts {
		if !slices.Contains(names(members), h.name) {
			free = append(free, h.member())
		}
	}
	if w.random.IntN(3) == 0 {
		return append(members, free...)
	}
	members[w.random.IntN(len(members))] = free[w.random.IntN(len(free))]
	return members
}
