package leases

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/lease"
)

// planRecovery loses two of three voters, and lets an operator replace them while hosts still fail. Later the lost
// voters return.
func (w *world) planRecovery() {
	w.truth.units["one"] = &unit{services: []string{"one"}, hosts: []int{0, 1, 3}}
	w.truth.units["pair"] = &unit{services: []string{"pair-a", "pair-b"}, hosts: []int{0, 1, 2}}
	for _, h := range w.hosts {
		w.at(w.between(0, time.Second), func() { w.operate(h) })
	}
	w.longest = 5 * length
	disaster, left := w.between(4*length, 7*length), w.random.IntN(3)
	if w.witness != nil {
		left %= 2
	}
	for range w.random.IntN(6) {
		w.at(w.between(length, disaster), w.fault)
	}
	if w.random.IntN(2) == 0 { // then only the lost voters have the newest records
		w.at(disaster-w.between(0, 3*length), func() { w.isolate(w.hosts[left], true, true) })
	}
	w.at(disaster, func() {
		w.loss = 0
		for i, h := range w.hosts {
			clear(h.cut)
			h.lost = i < 3 && i != left
			if h.lost {
				h.powerOff()
			}
		}
		for range w.random.IntN(4) {
			h := w.hosts[[]int{left, 3, 4}[w.random.IntN(3)]]
			w.at(w.now()+w.between(0, 4*length), h.powerOff)
			w.at(w.now()+w.between(4*length, 5*length), h.powerOn)
		}
		next := []int{left, 3, 4}
		if w.random.IntN(2) == 0 { // a holder of a lease from the lost voters does not hear of the recovery
			next = next[:1]
			w.isolate(w.hosts[3], true, true)
			w.at(w.now()+6*length, func() { w.isolate(w.hosts[3], false, false) })
		}
		w.recover(next)
	})
	w.at(healed, w.heal)
	w.at(settled, func() { // an operator may have had to wait for an earlier change to give up
		late := max(w.mended-healed, 0)
		w.ends += late
		w.at(w.now()+late, w.settle)
	})
	if w.random.IntN(2) == 0 { // add a mirrored disk, which must not be started from a stale replica
		for i := range 3 {
			w.hosts[i].replica = newStorage(w.hosts[i], fmt.Sprintf("c%d", i))
		}
	}
}

// heartbeat makes a host send heartbeats, as Manager does.
func (w *world) heartbeat(h *host) {
	h.process(h.life, func() { h.proposer.Heartbeat(h.clock()) })
	w.at(w.now()+length/5, func() { w.heartbeat(h) })
}

// recover models the operator after the disaster, who retries the recovery on one of the next voters until it succeeds,
// and then has the lost hosts repaired.
func (w *world) recover(next []int) {
	if works, _ := w.newest(); works.Lost != nil {
		for _, h := range w.hosts {
			if h.lost {
				w.at(w.between(w.now(), settled+2*length), func() {
					h.lost = false
					h.powerOn()
				})
			}
		}
		return
	}
	w.at(w.now()+w.between(0, length), func() { w.recover(next) })
	by := w.hosts[next[w.random.IntN(len(next))]]
	by.process(by.life, func() {
		if _, changing := by.proposer.Changing(); changing {
			return
		}
		var members []lease.Member
		for _, i := range next {
			members = append(members, w.hosts[i].member())
		}
		err := by.proposer.Recover(by.clock(), members, w.longest)
		w.mended = max(w.mended, w.now())
		w.logf("%s: recover with %v: %v", by.name, names(members), err)
	})
}

// checkLost checks that no removed voter still votes.
func (w *world) checkLost() {
	works, _ := w.newest()
	for _, h := range w.hosts {
		given := slices.ContainsFunc(works.Lost, func(m lease.Member) bool { return m.StorageID == h.disk.head.StorageID })
		if given && !h.disk.head.Sealed {
			w.fail("lost-voter", "%s was given up, is back, and still votes", h.name)
		}
	}
}
