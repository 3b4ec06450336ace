package membership

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
)

// network is what the medium says of the routers around this node, and of what changes there.
type network struct {
	reach map[routerid.ID]discovery.Reach
	links discovery.Links
	// known: the links were told. Before that, nobody is cut off.
	known bool
	// fullSince is when the first neighbor became Full.
	fullSince time.Duration
	// lost is when routers could not be reached any more, as far as that is not longer ago than
	// reconvergeHere.
	lost map[routerid.ID]time.Duration
	// parted is when neighbors ceased to be Full, likewise. A neighbor is often lost a little earlier
	// than its router.
	parted map[routerid.ID]time.Duration
	// blindSince is since when there is a Full neighbor, but not even that can be reached: paths are
	// about to be there, or the neighbor is about to be lost, too. Never: it is not so.
	blindSince time.Duration
}

// reconverge is how long the loss of several routers at once is not believed: longer than neighbors
// of a designated router differ in noticing its death and elect and announce the next one (measured:
// 50–70 ms; FRR computes paths again at most 50 ms later).
const reconverge = 500 * time.Millisecond

// reconvergeHere is the same if one of them was a neighbor of this node. An LSA that is flooded while a LAN
// changes its designated router is often lost, and comes with the first retransmission. With an interval
// of a second ospfd 8.4 sends that after one to two: its timer passes over what is younger than the interval.
const reconvergeHere = 2500 * time.Millisecond

// Reachable returns all routers that can be reached; nobody changes the map.
func (v *View) Reachable() map[routerid.ID]discovery.Reach { return v.net.reach }

// Links returns the state of the adjacencies, and when the first neighbor became Full.
func (v *View) Links() (l discovery.Links, fullSince time.Duration) {
	return v.net.links, v.net.fullSince
}

// SetLinks takes the level of the adjacencies.
func (v *View) SetLinks(l discovery.Links) {
	w := &v.net
	before := w.links.Full
	w.links, w.known, v.ChangedAt = l, true, v.now
	if len(before) == 0 {
		w.fullSince = v.now
	}
	full := func(id routerid.ID) bool { return slices.Contains(l.Full, id) }
	v.forgetLosses(w.parted, full)
	for _, id := range before {
		if !full(id) {
			w.parted[id] = v.now
		}
	}
	v.noteBlind()
}

// Alone: without any Full neighbor this node cannot know who else is alive.
func (v *View) Alone() bool {
	return v.net.known && len(v.net.links.Full) == 0 && !v.StartCutOff
}

// noteLosses notes which routers cannot be reached any more. The death of one node is one loss.
// Several at once are more likely a network that changes its mind: the death of a designated router
// takes everybody behind it away until another one has announced the LAN.
func (v *View) noteLosses(before map[routerid.ID]discovery.Reach) {
	v.forgetLosses(v.net.lost, v.Up)
	for id, was := range before {
		if was.State != discovery.ReachDown && !v.Up(id) {
			v.net.lost[id] = v.now
		}
	}
	v.noteBlind()
}

// forgetLosses forgets those that are back, and those of a while ago.
func (v *View) forgetLosses(lost map[routerid.ID]time.Duration, back func(routerid.ID) bool) {
	for id, at := range lost {
		if back(id) || v.now >= at+reconvergeHere {
			delete(lost, id)
		}
	}
}

// noteBlind notes whether no neighbor can be reached though one is Full.
func (v *View) noteBlind() {
	w := &v.net
	switch blind := len(w.links.Full) > 0 && !v.StartCutOff && !slices.ContainsFunc(w.links.Full, v.Up); {
	case !blind:
		w.blindSince = Never
	case w.blindSince == Never:
		w.blindSince = v.now
	}
}

// Converging says why the loss of others is not believed yet, and until when.
func (v *View) Converging() (why string, until time.Duration) {
	w := &v.net
	if at := w.blindSince; at != Never && v.now < at+v.AloneAfter {
		return "an OSPF neighbor is Full, but there is no route to any router yet", at + v.AloneAfter
	}
	var last time.Duration
	recent, wait := 0, reconverge
	for _, at := range w.parted {
		if v.now < at+reconvergeHere && !v.Direct {
			wait = reconvergeHere
		}
	}
	count := func(at time.Duration) {
		if v.now < at+wait {
			recent++
			last = max(last, at)
		}
	}
	for id, at := range w.lost {
		count(max(at, w.parted[id]))
	}
	for id, at := range w.parted {
		if _, counted := w.lost[id]; !counted {
			count(at)
		}
	}
	if recent < 2 {
		return "", 0
	}
	return "several routers were lost at once; they may be back in a moment", last + wait
}
