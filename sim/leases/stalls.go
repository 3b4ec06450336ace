package leases

import (
	"fmt"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/lease"
)

const (
	stallRounds = 5
	// stallGap separates two rounds. Stalls without a renewal between them add up.
	stallGap = 3 * time.Second
)

// planStalls draws a schedule in which any hosts, disks and links stall for less than the tolerance, and all disks for
// much longer. Every node considers all others lost, and has verified fence devices. No lease may reach its Stop
// deadline, and no node may be fenced.
func (w *world) planStalls() {
	w.commission()
	limit := w.between(time.Second, 30*time.Second)
	long := tolerance.Lease(limit, 0)
	w.at(commissioned, func() {
		withStopTime := w.random.IntN(3) // none, some or all of the hosts; the others fence as earlier versions do
		for _, h := range w.hosts {
			t := lease.Timing{Length: long, Tolerance: limit}
			if w.random.IntN(2) < withStopTime {
				t.StopTime = w.between(time.Second, 5*time.Second)
				t.Length = tolerance.LeaseFor(limit, t.StopTime)
			}
			w.fencing.timings[h.index] = t
			h.kill()
			h.start()
		}
	})
	at := commissioned + long
	w.at(at, func() { w.tolerance = limit })
	for range stallRounds {
		at += stallGap + w.between(0, time.Second)
		if w.random.IntN(4) == 0 {
			w.at(at, func() { w.stallAllDisks(long) })
			at += long
			continue
		}
		for range 1 + w.random.IntN(10) {
			from, to := at, at+limit
			if w.random.IntN(2) == 0 {
				from = w.between(at, to)
				to = w.between(from, to)
			}
			w.at(from, func() { w.stall(w.any(), to) })
		}
		w.at(w.between(at-time.Second, at+limit), w.setValues)
		at += limit
	}
	w.ends = at + 2*stallGap
}

// stall stops a host, its disk or its links until the given time.
func (w *world) stall(h *host, end time.Duration) {
	switch w.random.IntN(4) {
	case 0:
		w.logf("%s stalls until %v", h.name, end)
		h.frozen = max(h.frozen, end)
	case 1:
		if w.now() >= h.frozen {
			w.logf("%s stalls with its clock until %v", h.name, end)
			h.frozen = end
			h.boot += end - w.now()
		}
	case 2:
		w.logf("%s: the disk stalls until %v", h.name, end)
		h.diskStall = max(h.diskStall, end)
	case 3:
		w.isolateFor(h, end-w.now())
	}
}

// stallAllDisks also lets each node offer all its leases, as srrd does when its disk hangs.
func (w *world) stallAllDisks(d time.Duration) {
	w.logf("all disks stall for %v", d)
	units := map[string]bool{}
	for name := range w.truth.units {
		units[name] = true
	}
	for _, h := range w.hosts {
		h.diskStall = w.now() + d
		w.at(w.now()+w.tolerance, func() { h.fencer.manager.Yield(units) })
		w.at(w.now()+d, func() { h.fencer.manager.Yield(nil) })
		w.at(w.now()+d-time.Second, func() {
			if v, _ := h.fencer.manager.Value(h.clock(), "one"); v.Epoch != 0 && v.Committed {
				w.fail("not-durable", "%s has committed a value that no disk has", h.name)
			}
		})
	}
	w.setValues()
}

// setValues makes the holders write at the voters, as a mirror does when it drops a replica.
func (w *world) setValues() {
	for _, h := range w.hosts {
		h.process(h.life, func() {
			for _, service := range []string{"one", "pair-a"} {
				h.fencer.manager.SetValue(h.clock(), service, fmt.Sprint(w.now()))
			}
		})
	}
}

// checkUnharmed checks that the stalls have not made a holder stop its unit.
func (w *world) checkUnharmed(h *host, c *lease.Change) {
	if w.tolerance > 0 && w.fencing.granted[c.Unit].host == h && (!c.Status.Held || c.Status.Ending) {
		w.fail("stopped-by-a-stall", "%s stops %s, with a tolerance of %v", h.name, c.Unit, w.tolerance)
	}
}
