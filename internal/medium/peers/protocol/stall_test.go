package protocol

import (
	"testing"
	"time"

	"srr/internal/base/seedtest"
)

// TestToleratedStall: no stall of any hosts, processes or links below the tolerance loses a host, a record or the
// gateway.
func TestToleratedStall(t *testing.T) {
	for seed := range seedtest.Count(uint64(60)) {
		tolerance := []time.Duration{time.Second, 3 * time.Second, 8 * time.Second}[seed%3]
		w := newTolerantWorld(t, seed, 2+int(seed%4), tolerance)
		w.run(time.Duration(w.random.IntN(1000)) * time.Millisecond)
		for _, h := range w.hosts {
			switch w.random.IntN(4) {
			case 0:
				h.frozen, h.paused = true, true
			case 1:
				h.frozen = true
			case 2:
				h.blocked[theRoute] = true
				for _, id := range w.others(h) {
					h.blocked[id] = true
				}
			}
		}
		w.run(tolerance)
		for _, h := range w.hosts {
			h.frozen, h.paused = false, false
			clear(h.blocked)
		}
		w.run(2 * Patience)
		for _, h := range w.hosts {
			if len(h.losses)+len(h.silent) > 0 || len(h.links.Full) != len(w.hosts) {
				t.Errorf("seed %d: %s has lost %v, and the records of %v; neighbors %v", seed, h.id, h.losses, h.silent, h.links.Full)
			}
		}
	}
}

// TestFailoverTime: a dead host is lost within a second after the tolerance.
func TestFailoverTime(t *testing.T) {
	const tolerance = 3 * time.Second
	w := newTolerantWorld(t, 1, 2, tolerance)
	a, b := w.hosts[0], w.hosts[1]
	at := w.now
	b.on, b.core = false, nil
	w.run(10 * time.Second)
	if got := a.losses[b.id]; len(got) != 1 || got[0]-at < tolerance || got[0]-at > tolerance+time.Second {
		t.Errorf("off at %v, lost at %v", at, got)
	}
}

// TestSilenceCountsFromLastSign: dead-after of a frozen srrd begins with its last heartbeat, not with the flush of its
// records. The time for which the observer itself has stalled does not count.
func TestSilenceCountsFromLastSign(t *testing.T) {
	for _, observerStalls := range []time.Duration{0, 20 * time.Second} {
		w := newWorld(t, 1, 2)
		a, b := w.hosts[0], w.hosts[1]
		b.frozen, a.frozen = true, true
		w.run(observerStalls)
		a.frozen = false
		at := w.now
		w.run(2*Patience + time.Second)
		if got := a.silent[b.id]; len(got) != 1 || (got[0]-at).Abs() > 2*interval {
			t.Errorf("listening in vain since %v, reported as silent since %v", at, got)
		}
	}
}

// load describes a busy host, which stalls at the end of each period.
type load struct{ period, stall time.Duration }

var heavyLoad = load{period: time.Second, stall: 400 * time.Millisecond}

// runBusy lets whole periods of a host's load pass, for at least the given time.
func (w *world) runBusy(h *host, l load, length time.Duration) {
	for end := w.now + length; w.now < end; {
		w.run(l.period - l.stall)
		h.frozen = true
		w.run(l.stall)
		h.frozen = false
	}
}

// TestBusyObserverNoticesAFrozenPeer: short stalls of the observer prolong the wait, and do not restart it.
func TestBusyObserverNoticesAFrozenPeer(t *testing.T) {
	l := load{period: time.Second + 2*interval, stall: 2 * interval}
	w := newWorld(t, 1, 2)
	a, b := w.hosts[0], w.hosts[1]
	b.frozen = true
	w.runBusy(a, l, 5*l.period)
	w.run(interval)
	if got := a.silent[b.id]; len(got) != 1 {
		t.Errorf("reported as silent %d times, want once", len(got))
	}
	if got := a.core.SilentDaemons(w.now); got[b.id] == 0 {
		t.Errorf("silent daemons: %v, want %s", got, b.id)
	}
}

// TestBusyObserverNoticesADeadHost: short stalls of the observer prolong the tolerance, and do not restart it.
func TestBusyObserverNoticesADeadHost(t *testing.T) {
	for _, tolerance := range []time.Duration{2 * time.Second, 10 * time.Second} {
		w := newTolerantWorld(t, 1, 2, tolerance)
		a, b := w.hosts[0], w.hosts[1]
		at := w.now
		b.on = false
		b.core = nil
		w.runBusy(a, heavyLoad, 2*tolerance+time.Second)
		got := a.losses[b.id]
		if len(got) != 1 {
			t.Fatalf("with a tolerance of %v, the host is lost %d times, want once", tolerance, len(got))
		}
		if took := got[0] - at; took < tolerance {
			t.Errorf("the host is lost after %v, want at least the tolerance of %v", took, tolerance)
		}
	}
}

// between draws a duration.
func (w *world) between(least, most time.Duration) time.Duration {
	return least + time.Duration(w.random.Int64N((most-least).Milliseconds()))*time.Millisecond
}

// drawLoad draws stalls of less than the given length, with half a tolerance to a whole one between them.
func (w *world) drawLoad(longestStall time.Duration) load {
	stall := w.between(interval, longestStall)
	return load{period: stall + w.between(w.tolerance/2+2*interval, w.tolerance), stall: stall}
}

// TestShortStallsHideNoFailure: stalls below half the tolerance hide neither a dead host nor a frozen srrd.
func TestShortStallsHideNoFailure(t *testing.T) {
	for seed := range seedtest.Count(uint64(60)) {
		tolerance := []time.Duration{2 * time.Second, 3 * time.Second, 10 * time.Second}[seed%3]
		w := newTolerantWorld(t, seed, 3, tolerance)
		a, dead, frozen := w.hosts[0], w.hosts[1], w.hosts[2]
		l := w.drawLoad(tolerance / 2)
		dead.on = false
		dead.core = nil
		frozen.frozen = true
		periods := (tolerance+2*Patience)/(l.period-l.stall) + 1
		w.runBusy(a, l, periods*l.period)
		if got := len(a.losses[dead.id]); got != 1 {
			t.Errorf("seed %d, %+v: the dead host is lost %d times, want once", seed, l, got)
		}
		if got := len(a.silent[frozen.id]); got != 1 {
			t.Errorf("seed %d, %+v: the frozen srrd is reported %d times, want once", seed, l, got)
		}
	}
}

// TestToleratedStallsLoseNoPeer: two hosts stall independently of each other, each within the tolerance.
func TestToleratedStallsLoseNoPeer(t *testing.T) {
	for seed := range seedtest.Count(uint64(60)) {
		tolerance := []time.Duration{2 * time.Second, 3 * time.Second, 10 * time.Second}[seed%3]
		w := newTolerantWorld(t, seed, 2, tolerance)
		loads := []load{w.drawLoad(tolerance), w.drawLoad(tolerance)}
		for elapsed := time.Duration(0); elapsed < 20*tolerance; elapsed += interval / 5 {
			for i, h := range w.hosts {
				h.frozen = elapsed%loads[i].period >= loads[i].period-loads[i].stall
				h.paused = h.frozen
			}
			w.run(interval / 5)
		}
		for _, h := range w.hosts {
			if len(h.losses) != 0 {
				t.Errorf("seed %d, %+v: %s has lost %v, want no host", seed, loads, h.id, h.losses)
			}
			if len(h.silent) != 0 {
				t.Errorf("seed %d, %+v: %s reports %v as silent, want no srrd", seed, loads, h.id, h.silent)
			}
		}
	}
}

func TestBusyObserverToleratesAPausedHost(t *testing.T) {
	const tolerance = 3 * time.Second
	for seed := range seedtest.Count(uint64(30)) {
		w := newTolerantWorld(t, seed, 2, tolerance)
		a, b := w.hosts[0], w.hosts[1]
		w.run(time.Duration(w.random.IntN(1000)) * time.Millisecond)
		b.frozen = true
		b.paused = true
		w.runBusy(a, heavyLoad, tolerance)
		b.frozen = false
		b.paused = false
		w.runBusy(a, heavyLoad, 2*Patience)
		if got := a.losses[b.id]; len(got) != 0 {
			t.Errorf("seed %d: the host is lost at %v, want no loss", seed, got)
		}
	}
}

// TestBusyObserverLosesItsGatewayWithItsPeers: a node that still counted its gateway would take the services over.
func TestBusyObserverLosesItsGatewayWithItsPeers(t *testing.T) {
	for seed := range seedtest.Count(uint64(30)) {
		w := newTolerantWorld(t, seed, 2, 2*time.Second)
		a, b := w.hosts[0], w.hosts[1]
		w.run(time.Duration(w.random.IntN(1000)) * time.Millisecond)
		a.blocked[theRoute] = true
		a.blocked[b.id] = true
		w.runBusy(a, heavyLoad, 10*time.Second)
		if len(a.links.Full) != 0 {
			t.Errorf("seed %d: the neighbors are %v, want none", seed, a.links.Full)
		}
	}
}

// TestBusyObserverDoesNotTakeItsIsolationForSilence: the silence of a srrd counts only while its host responds.
func TestBusyObserverDoesNotTakeItsIsolationForSilence(t *testing.T) {
	w := newTolerantWorld(t, 1, 2, 2*time.Second)
	a, b := w.hosts[0], w.hosts[1]
	a.blocked[theRoute] = true
	a.blocked[b.id] = true
	w.runBusy(a, load{period: time.Second, stall: 300 * time.Millisecond}, 30*time.Second)
	if got := a.silent[b.id]; len(got) != 0 {
		t.Errorf("reported as silent since %v, want no such report", got)
	}
}

// TestReopenForSubscriber: when a peer subscribes anew, its old stream is reopened, since a guest whose clock stood still
// cannot know that it is dead. A new stream is not, or the two nodes would reconnect for ever.
func TestReopenForSubscriber(t *testing.T) {
	w := newWorld(t, 1, 2)
	a, b := w.hosts[0], w.hosts[1]
	old := a.following[b.id]
	a.core.HandleSubscriber(w.now, b.id, b.hello(a))
	a.due = true
	w.run(interval)
	fresh := a.following[b.id]
	w.run(10 * time.Second)
	if fresh == old || a.following[b.id] != fresh || !w.knows(a, b) || len(a.losses)+len(a.silent)+len(b.silent) > 0 {
		t.Errorf("reopened %t, and again %t; lost %v", fresh != old, a.following[b.id] != fresh, a.losses)
	}
}

// TestLongHeartbeat: a paused host keeps its records until its heartbeat timeout, however long that is.
func TestLongHeartbeat(t *testing.T) {
	w := newWorld(t, 1, 2)
	a, b := w.hosts[0], w.hosts[1]
	a.core.opt.Heartbeat, a.core.peer(b.id).interval = 10*time.Second, 10*time.Second
	w.run(time.Second)
	b.frozen, b.paused = true, true
	w.run(15 * time.Second)
	b.frozen, b.paused = false, false
	w.run(10 * time.Second)
	if len(a.losses)+len(a.silent) > 0 || !w.knows(a, b) {
		t.Errorf("lost %v, and the records of %v", a.losses, a.silent)
	}
}
