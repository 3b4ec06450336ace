package leases

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"srr/internal/base/tolerance"
	"srr/internal/lease"
)

// behavior is how a fence device and its agent act.
type behavior uint8

const (
	works behavior = iota
	slow           // each run takes up to a lease, and its result is out of date when it arrives
	hangs
	fails     // every run exits with 1
	misused   // every run exits with 2, as for invalid options
	inert     // every run exits with 0
	wrongHost // it controls the host of the third voter
	behaviors
)

// fencingWorld is the ground truth of the schedules with fencing.
type fencingWorld struct {
	timings   [5]lease.Timing // that a srrd reads when it starts; zero: length
	devices   [5]behavior
	attempts  []attempt
	proven    [5]time.Duration // when a device last reported that the host was off
	renewed   [5]time.Duration // when the host sent its last successful renewal
	restarted time.Duration    // when a voter last started
	paranoid  bool             // all nodes consider all others lost
	granted   map[string]grant // the last lease of each unit
	mounts    *mounts          // nil: no unit requires fencing
	shortened int              // leases that were taken over before their end
}

func (f *fencingWorld) timing(h *host) lease.Timing {
	return cmp.Or(f.timings[h.index], lease.Timing{Length: length})
}

// attempt is an automatic "off", with the time in which its agent may run.
type attempt struct {
	by, target *host
	from, to   time.Duration
	set        uint64
}

// grant is a lease in true time. Unlike unit.runs, it outlasts a power loss.
type grant struct {
	host     *host
	from, to time.Duration
}

// fencer is the shell of srrd around a lease.Manager.
type fencer struct {
	host    *host
	manager *lease.Manager
	manual  map[string]*lease.FenceOperation // by target
}

// Times of a schedule with fencing.
const (
	commissioned = 14 * length // each device has been tried once
	fencingEnds  = commissioned + 15*length
)

// fenceable are the hosts with a fence device.
var fenceable = []int{0, 1, 3, 4}

// commission sets up a healthy cluster, in which an operator fences each host once.
func (w *world) commission() {
	w.kind, w.calm, w.fencing = fenced, true, &fencingWorld{granted: map[string]grant{}}
	w.truth.units["one"] = &unit{services: []string{"one"}, hosts: []int{0, 1, 3}}
	w.truth.units["pair"] = &unit{services: []string{"pair-a", "pair-b"}, hosts: []int{3, 4}}
	for k, i := range fenceable {
		w.at(length+time.Duration(k)*3*length, func() { w.fenceManually(w.hosts[fenceable[(k+1)%len(fenceable)]], w.hosts[i]) })
	}
	w.mended, w.ends = fencingEnds, fencingEnds+8*length
	w.at(w.mended, w.heal)
	w.at(w.mended+6*length, w.settle)
}

// planFencing draws a schedule with general faults, faulty devices and manual fencing.
func (w *world) planFencing() {
	w.commission()
	w.truth.units["two"] = &unit{services: []string{"two"}, hosts: []int{3, 4}}
	f := w.fencing
	if w.random.IntN(3) == 0 {
		f.devices[fenceable[w.random.IntN(len(fenceable))]] = wrongHost
	}
	w.at(commissioned, func() { w.calm, f.paranoid = false, w.random.IntN(2) == 0 })
	sometimes := func(most int, do func()) {
		for range w.random.IntN(most + 1) {
			w.at(w.between(commissioned, fencingEnds-length), do)
		}
	}
	sometimes(15, w.fault)
	sometimes(12, w.isolateHolder)
	sometimes(1, func() { w.changeVoters(w.any().index, 0, 1, 2, 3, 4) })
	sometimes(6, func() {
		if h := w.any(); f.devices[h.index] != wrongHost {
			f.devices[h.index] = behavior(w.random.IntN(int(wrongHost)))
		}
	})
	sometimes(2, func() {
		if h := w.any(); f.devices[h.index] != wrongHost { // with a simultaneous fault it could pass for the right one
			w.fenceManually(w.any(), h)
		}
	})
	sometimes(2, func() { w.abandonLeases(w.any()) })
}

// abandonLeases lets a host stop renewing for up to a lease, as after a failed stop.
func (w *world) abandonLeases(h *host) {
	w.logf("%s abandons its leases", h.name)
	want := func(abandoned bool) {
		wants := map[string]lease.Want{}
		for name, u := range w.truth.units {
			if u.wants(h) {
				wants[name] = lease.Want{Services: u.services, Free: true, Abandoned: abandoned}
			}
		}
		h.process(h.life, func() { h.fencer.manager.Set(h.clock(), wants) })
	}
	want(true)
	w.at(w.now()+w.between(0, length), func() { want(false) })
}

// isolateHolder cuts the holder of a unit off for long enough to be fenced.
func (w *world) isolateHolder() {
	names := w.truth.names()
	if h := w.fencing.granted[names[w.random.IntN(len(names))]].host; h != nil {
		w.isolateFor(h, w.between(length/2, 3*length/2))
	}
}

func (w *world) isolateFor(h *host, d time.Duration) {
	w.logf("%s is cut off for %v", h.name, d)
	w.isolate(h, true, true)
	w.at(w.now()+d, func() { w.isolate(h, false, false) })
}

func (w *world) fenceManually(by, target *host) {
	by.process(by.life, func() {
		if o, err := by.fencer.manager.Fence(by.clock(), target.name, length); err == nil {
			w.logf("%s: srrctl fence %s", by.name, target.name)
			by.fencer.manual[target.name] = o
		}
	})
}

// startFencer gives a new srrd its manager, which wants every unit that the host may run.
func (h *host) startFencer() {
	w, now := h.world, h.clock()
	m := lease.NewManager(now, h.proposer, h.file, w.fencing.timing(h))
	h.fencer, h.client = &fencer{h, m, map[string]*lease.FenceOperation{}}, m
	if h.disk.head.Set.Version > 0 {
		w.fencing.restarted = w.now()
	}
	var devices []lease.FenceDevice
	for _, i := range fenceable {
		name := w.hosts[i].name
		devices = append(devices, lease.FenceDevice{Node: name, Config: "bmc", Host: name, Timeout: 3 * length})
	}
	m.SetFenceDevices(now, devices)
	wants := map[string]lease.Want{}
	for _, name := range w.truth.names() {
		u := w.truth.units[name]
		if u.wants(h) {
			wants[name] = lease.Want{Services: u.services, Free: true}
		}
		if r := u.runs[h.index]; u.active(h) {
			left := lease.Held{Epochs: map[string]uint64{}, At: lease.Deadlines{Stop: r.until, Kill: r.until, End: r.until}}
			for i, s := range u.services {
				left.Epochs[s] = r.epochs[i]
			}
			m.Adopt(now, name, u.services, left)
		}
	}
	if w.fencing.mounts != nil {
		h.requireFencing()
		h.reportMounts()
		return
	}
	m.Set(now, wants)
}

// afterStep passes the peers' states to the manager, and carries out its output.
func (f *fencer) afterStep() {
	h, w := f.host, f.host.world
	peers := map[string]lease.PeerState{}
	for _, o := range w.hosts {
		peers[o.name] = lease.PeerPresent
		if w.fencing.paranoid && !w.calm || w.tolerance > 0 || o.voter == nil || o.cut[h.index] {
			peers[o.name] = lease.PeerLost
		}
	}
	f.manager.SetPeers(peers)
	for _, c := range f.manager.Changes(h.clock()) {
		w.checkUnharmed(h, &c)
		if w.fencing.mounts != nil {
			h.followLease(&c)
		}
		if c.Status.Held {
			f.held(c.Unit, &c.Status)
		}
	}
	for _, r := range f.manager.AgentRuns() {
		f.runAgent(r)
	}
	maps.DeleteFunc(f.manual, func(_ string, o *lease.FenceOperation) bool { _, done := o.Result(); return done })
}

// held runs a unit until the end of its lease, and checks that the lease began no earlier than allowed.
func (f *fencer) held(name string, s *lease.Status) {
	h, w, truth := f.host, f.host.world, f.host.world.fencing
	u := w.truth.units[name]
	r := running{until: s.Deadlines.End}
	for _, service := range u.services {
		r.epochs = append(r.epochs, s.Epochs[service])
	}
	last := truth.granted[name]
	next := grant{h, last.from, h.real(r.until)}
	if !slices.Equal(u.runs[h.index].epochs, r.epochs) {
		w.logf("%s runs %s with %v", h.name, name, r.epochs)
		next.from = w.now()
		if last.host != h && w.now() < last.to {
			truth.shortened++
			if truth.proven[last.host.index] < last.from {
				w.fail("no-proof", "%s takes %s before the lease of %s has ended, without a proof", h.name, name, last.host.name)
			}
		}
	}
	u.runs[h.index], truth.granted[name] = r, next
	truth.renewed[h.index] = max(truth.renewed[h.index], h.real(r.until-truth.timing(h).Length))
	for _, a := range truth.attempts {
		if a.target == h && w.now() < a.to && a.set == h.proposer.Set().Version {
			w.checkSilent(a)
		}
	}
}

// checkSilent checks that the target of an attempt has reached its Stop deadline, and renews nothing. Lockouts do not
// survive the restart of a voter.
func (w *world) checkSilent(a attempt) {
	f := w.fencing
	t := f.timing(a.target)
	if f.renewed[a.target.index] > a.from-tolerance.StopAfter(t.Length, t.StopTime) && f.restarted < a.from-length {
		w.fail("fenced-while-renewing", "%s fences %s, which has renewed at %v", a.by.name, a.target.name, f.renewed[a.target.index])
	}
}

// checkAttempt checks an automatic "off".
func (w *world) checkAttempt(a attempt) {
	f := w.fencing
	if w.tolerance > 0 {
		w.fail("fenced-in-a-stall", "%s fences %s", a.by.name, a.target.name)
	}
	if f.devices[a.target.index] == wrongHost {
		w.fail("unverified-device", "%s uses the device of %s, which controls another host", a.by.name, a.target.name)
	}
	for _, o := range f.attempts {
		if o.by == a.target && o.target == a.by && w.now() < o.to {
			w.fail("mutual-fencing", "%s and %s fence each other", a.by.name, a.target.name)
		}
	}
	if a.target.proposer == nil || a.set == a.target.proposer.Set().Version {
		w.checkSilent(a)
	}
	f.attempts = append(f.attempts, a)
}

// runAgent models a fence agent. It is killed at its deadline, or together with its host.
func (f *fencer) runAgent(r lease.AgentRun) {
	h, w, life, boots := f.host, f.host.world, f.host.life, f.host.boots
	target := w.hosts[slices.IndexFunc(w.hosts, func(o *host) bool { return o.name == r.Node })]
	device, killed := w.fencing.devices[target.index], h.real(r.Deadline)
	w.logf("%s runs %s for %s, behavior %d", h.name, r.Action, r.Node, device)
	isRequired := w.fencing.mounts != nil
	a := attempt{by: h, target: target, from: w.now(), set: h.proposer.Set().Version}
	if r.Action == lease.ActionOff && f.manual[r.Node] == nil {
		if !isRequired {
			a.to = killed
			w.checkAttempt(a)
		}
		if !w.calm && w.random.IntN(3) == 0 { // the partition turns around after the lockout
			w.isolate(target, false, false)
			w.isolateFor(h, length)
		}
	}
	takes := 50 * time.Millisecond
	switch device {
	case hangs:
		return
	case slow:
		takes = length / 2
		if isRequired {
			takes = 3 * length / 2
		}
	case wrongHost:
		target = w.hosts[2]
	}
	w.at(w.now()+w.between(0, takes), func() {
		if w.now() >= killed || !h.on || h.boots != boots {
			return
		}
		if isRequired && !f.mayOperate(&r, a) {
			return
		}
		code := w.operateDevice(device, r.Action, target)
		w.at(w.now()+w.between(0, takes), func() {
			h.process(life, func() {
				f.manager.AgentExited(h.clock(), r.ID, code)
				if !w.calm && r.Action == lease.ActionStatus && w.random.IntN(2) == 0 { // the proof reaches the voters late
					h.frozen = w.now() + w.between(length/2, 3*length/2)
				}
			})
		})
	})
}

// operateDevice carries out an action, and returns the agent's exit code. A host that it powers off boots again later.
func (w *world) operateDevice(device behavior, action lease.AgentAction, target *host) int {
	switch {
	case device == fails:
		return 1
	case device == misused:
		return 2
	case device == inert:
	case action == lease.ActionOff:
		target.powerOff()
		down := length
		if !w.calm {
			down = w.between(0, length)
		}
		w.at(w.now()+down, target.powerOn)
	case !target.on:
		w.fencing.proven[target.index] = w.now()
		return lease.ExitOff
	}
	return lease.ExitSuccess
}
