package leases

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/mirror"
)

// stalls is the part of a world that concerns stalls below a mirrored disk.
type stalls struct {
	tolerance time.Duration
	lease     time.Duration // 0: the shortest
	harmless  bool          // no other fault occurs, and no stall may have a consequence
	failovers int           // for a timeout of the primary's replica
	waits     int           // steps at which the primary's replica had timed out, and requests kept waiting
}

// pause stops a whole machine. Its clock may stop, too.
func (h *host) pause(d time.Duration) {
	w := h.world
	if w.now() < h.asleep {
		return
	}
	w.logf("%s: the machine stands still for %v", h.name, d)
	h.asleep, h.frozen = w.now()+d, w.now()+d
	if boot := h.boots; w.random.IntN(2) == 0 {
		w.at(w.now()+d, func() {
			if h.boots == boot {
				h.boot += d
			}
		})
	}
}

// stallReplica stalls the device of a host's replica, if it has one.
func (h *host) stallReplica(d time.Duration) {
	if s := h.replica; s != nil {
		h.world.logf("%s: the replica's device stalls for %v", h.name, d)
		s.stalled = max(s.stalled, h.world.now()+d)
	}
}

// planLongStalls adds stalls of any set of devices, up to twice the longest timeout, to a schedule with other faults.
func (w *world) planLongStalls() {
	for range w.random.IntN(3) {
		d := w.between(0, 20*time.Second)
		w.at(w.between(length, w.mended-d), func() { w.stallSome(d) })
	}
}

// planMirrorStalls draws a schedule with no other faults than stalls. If they are harmless, they must have no consequence.
func (w *world) planMirrorStalls(harmless bool) {
	w.kind, w.calm, w.stalls.harmless = mirrored, true, harmless
	longest := mirror.DefaultTimeout - 500*time.Millisecond
	if w.random.IntN(4) > 0 {
		longest = w.between(time.Second, w.between(time.Second, 30*time.Second))
		w.stalls.tolerance = longest
	}
	w.stalls.lease = tolerance.Lease(w.stalls.tolerance, tolerance.DefaultLease)
	w.longest, w.seldom = w.stalls.lease, w.random.IntN(3) == 0
	for i := range []int{1, 2, 2, 3}[w.random.IntN(4)] {
		w.hosts[i].replica = newStorage(w.hosts[i], fmt.Sprintf("c%d", i))
	}
	w.at(0, func() { w.operate(w.hosts[0]) })
	at := 10 * time.Second
	for range 3 {
		d, stall := w.between(0, 2*(longest+10*time.Second)), w.stallSome
		switch {
		case !harmless:
			d = longest + w.between(5*time.Second, 25*time.Second)
		case w.random.IntN(4) == 0:
			stall = w.stallStorage
		default:
			d, stall = longest-w.between(0, longest)/time.Duration(1+w.random.IntN(20)), w.stallAny
		}
		w.at(at, func() { stall(d) })
		at += d + w.stalls.lease/2 + w.between(0, time.Second)
	}
	w.mended, w.ends = at, at+5*length
	if !harmless {
		w.ends += w.stalls.lease
	}
}

// stallSome stalls any set of devices. A host whose device has not stalled may be paused before the others return.
func (w *world) stallSome(d time.Duration) {
	for _, h := range w.hosts[:3] {
		switch w.random.IntN(6) {
		case 0, 1, 2:
			h.stallReplica(d)
		case 3:
			begin := w.between(0, d)
			w.at(w.now()+begin, func() { h.pause(d - begin) })
		}
	}
}

// stallAny stalls any set of hosts, disks and links.
func (w *world) stallAny(d time.Duration) {
	odds := 1 + w.random.IntN(4)
	for _, h := range w.hosts[:3] {
		if w.random.IntN(odds) == 0 {
			h.pause(d)
		}
		if w.random.IntN(odds) == 0 {
			h.stallReplica(d)
		}
		if w.random.IntN(odds) == 0 {
			w.logf("%s: the voter's disk stalls for %v", h.name, d)
			h.disk.busy = max(h.disk.busy, w.now()+d)
		}
		if o := w.hosts[(h.index+1)%3]; w.random.IntN(odds) == 0 {
			w.stallLink(h, o, d)
		}
	}
}

// stallLink may also break the connection of a primary.
func (w *world) stallLink(a, b *host, d time.Duration) {
	w.logf("the link of %s and %s stalls for %v", a.name, b.name, d)
	a.cut[b.index], b.cut[a.index] = true, true
	w.at(w.now()+d, func() { a.cut[b.index], b.cut[a.index] = false, false })
	for _, ends := range [][2]*host{{a, b}, {b, a}} {
		if s := ends[0].replica; s != nil && w.random.IntN(2) == 0 {
			s.at(w.between(0, d), func() { s.user.reset(ends[1].name) })
		}
	}
}

// stallStorage stalls the devices of all replicas, for however long. They do not return at quite the same time.
func (w *world) stallStorage(d time.Duration) {
	for _, h := range w.hosts {
		h.stallReplica(d + w.between(0, 400*time.Millisecond))
	}
}

// checkTimeouts checks after each step of a primary that it fails no request for a timeout, except in a failover to a
// replica that has just responded. It cannot tell timeouts from write errors.
func (u *user) checkTimeouts() {
	h, self, w := u.primary, u.storage.host, u.storage.host.world
	if w.writeErrors {
		return
	}
	r := h.Record()
	if h.Proposed() != nil {
		r = *h.Proposed()
	}
	if w.stalls.harmless {
		u.checkUnharmed(&r)
	}
	if !r.Of(self.name).Good && !u.yielded {
		u.yielded = true
		w.stalls.failovers++
		if !slices.ContainsFunc(r.Copies, func(c mirror.Replica) bool { return c.Good && self.clock()-u.heard[c.Node] < time.Second }) {
			w.fail("no-better-replica", "%s outdates its replica, and no other up-to-date one has responded", self.name)
		}
	}
	if err := h.Ended(); mirror.CodeOf(err) == mirror.FaultDevice && !u.yielded {
		w.fail("no-better-replica", "%s fails all requests without a failover: %v", self.name, err)
	}
	if h.Waiting() && slices.ContainsFunc(h.Replicas(self.clock()), func(c mirror.ReplicaState) bool { return c.Stalled }) {
		w.stalls.waits++
	}
}

func (u *user) checkUnharmed(r *mirror.Record) {
	self, w := u.storage.host, u.storage.host.world
	switch {
	case u.primary.Ended() != nil:
		w.fail("stall", "the primary on %s has ended: %v", self.name, u.primary.Ended())
	case w.contents.takes > 1:
		w.fail("stall", "the disk has started again, on %s", self.name)
	case slices.ContainsFunc(r.Copies, func(c mirror.Replica) bool { return !c.Good }):
		w.fail("stall", "%s outdates a replica: %s", self.name, r.String())
	}
}
