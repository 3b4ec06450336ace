// Package linkwatch decides whether a node reaches a LAN. It is pure: package lan has the sockets.
//
// A switch port can keep its carrier and forward nothing. So each node probes the LANs of the service addresses: a
// standby probes the holder, and a holder any neighbor. Silence alone proves nothing, since the neighbors may be gone.
// A link is dead only if it stays silent while another node gets responses there (docs/decisions/lans.md).
package linkwatch

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

const (
	// retryInterval is the time between probes while something is in doubt. Otherwise it is a second.
	retryInterval = 250 * time.Millisecond
	// urgentFor is how long a doubt keeps that rate, besides the tolerance.
	urgentFor = 3 * time.Second
	// searchWidth is how many neighbors are probed at a time.
	searchWidth  = 2
	maxNeighbors = 8

	// overdueAfter is how late a step must be to show a stall of this process.
	overdueAfter = 250 * time.Millisecond

	// silentAfter is how long probes may go unanswered, besides the tolerance.
	silentAfter = time.Second
	// splitAfter is the same for a holder's address. It leaves time to find the dead port first.
	splitAfter = 2250 * time.Millisecond
	// verifyFor is how long a silent link probes the hosts that respond to another node, before it counts as dead.
	verifyFor = 750 * time.Millisecond
	// heardFor is how long a response counts as evidence. It is less than silentAfter plus verifyFor, so that no evidence
	// from before the failure of a switch condemns a port.
	heardFor = 1500 * time.Millisecond
	// confirmAfter is how long a holder must respond again before a failback, so that a flapping port moves nothing.
	confirmAfter = 3 * time.Second
)

// MAC is an Ethernet address.
type MAC [6]byte

// Assignment is what a Watch has to monitor.
type Assignment struct {
	Subnets  []netip.Prefix      // of the service addresses; only hosts in them count
	Own      []netip.Addr        // the host's addresses on the link
	Services map[netip.Addr]bool // the addresses of all services
	// Held are the addresses on the link that other nodes announce, in a stable order.
	Held map[routerid.ID][]netip.Addr
	// Silent, Heard and Hints sum up the other nodes' medium.LANReport.
	Silent, Heard bool
	WasConnected  bool // another node reports a split, or that the nodes have reached each other here
	Hints         medium.Neighbors
	// OnOtherLink reports whether this host knows a MAC address on another interface. It may be nil.
	OnOtherLink func(MAC) bool
}

// Packet is an ARP packet or neighbor discovery message of another host.
type Packet struct {
	MAC    MAC        // of the sender
	Sender netip.Addr // of a reply, the address that it is for; invalid: the sender names no address of its own
	Target netip.Addr // of a request
	Reply  bool
	Direct bool // the frame is addressed to this host
}

// Probe is a request to be sent.
type Probe struct {
	Sender netip.Addr // invalid: the host has no suitable address
	Target netip.Addr
	To     MAC // zero: broadcast
}

// State is the evidence about the link, for one address.
type State struct {
	Silent bool // no host responds
	Dead   bool // no host responds, not even those that respond to another node
	// Heard: a host other than the holder responds. It is determined only while another node may be cut off.
	Heard bool
	// Unconfirmed: the holder does not respond, or has only just begun to respond again.
	Unconfirmed bool
	Split       bool // the holder has not responded for seconds
	// WasConnected: the nodes have reached each other here. It is set only while another node has a doubt.
	WasConnected bool
	Neighbors    medium.Neighbors
}

// exchange tracks the probes to one destination.
type exchange struct {
	unansweredSince time.Duration // 0: the last probe was answered, or none was sent
	waited          time.Duration // since then, as of the last step, without the stalls of this process
}

func (e *exchange) sent(now time.Duration) {
	if e.unansweredSince == 0 {
		e.unansweredSince = now
	}
}

func (e *exchange) advance(now, stalled time.Duration) {
	if e.unansweredSince != 0 {
		e.unansweredSince = min(e.unansweredSince+stalled, now)
		e.waited = max(e.waited, now-e.unansweredSince)
	}
}

// holder is another node that announces addresses on the link.
type holder struct {
	exchange
	addrs       []netip.Addr
	turn        int           // the index of the address that is probed
	mac         MAC           // of its last response
	confirmedAt time.Duration // when its responses count again after a silence
}

// response is a frame that proves that a host receives this node's frames.
type response struct {
	from netip.Addr // invalid: the host has no address on the link
	mac  MAC
	at   time.Duration
}

// Watch monitors one link. It is plain data: time comes as an argument.
type Watch struct {
	Assignment
	exchange // with any host
	patience time.Duration

	next        time.Duration // when Step has something to do
	tick        time.Duration // the next regular probe
	urgentUntil time.Duration
	holders     map[routerid.ID]*holder
	holderHeard bool // a holder has ever responded here, so the switch does not isolate the nodes from each other

	neighbors []netip.Addr       // the most recently seen first
	macs      map[netip.Addr]MAC // of the neighbors
	elsewhere []MAC              // see fromOtherInterface
	search    []netip.Addr       // those that remain to be probed in this pass
	witness   response           // of a neighbor that is no holder
	asked     exchange           // with the witness
	probedAt  time.Duration      // when a standby without an address on the link last proved it
	responses [2]response        // the last ones of two different hosts

	verifying exchange // silent, while another node gets responses
	dead      bool     // until a host responds
	offered   medium.Neighbors
}

// New returns a watch without an assignment. patience extends every wait that can move a service.
func New(patience time.Duration) *Watch {
	return &Watch{patience: patience, holders: map[routerid.ID]*holder{}, macs: map[netip.Addr]MAC{}}
}

// Assign replaces the assignment, and reports whether Step is due because of that.
func (w *Watch) Assign(now time.Duration, a Assignment) (due bool) {
	due = a.Silent && !w.Silent || a.Heard && !w.Heard || a.Hints != w.Hints
	if due {
		w.urgentUntil = now + urgentFor + w.patience
	}
	hinted := a.Hints != w.Hints || a.Heard && !w.Heard
	due = due || w.next == 0
	w.Assignment, w.holderHeard = a, w.holderHeard || a.WasConnected
	if hinted {
		w.search = slices.DeleteFunc(slices.Clone(a.Hints[:]), w.foreign)
	}
	maps.DeleteFunc(w.holders, func(id routerid.ID, _ *holder) bool { return a.Held[id] == nil })
	for id, addrs := range a.Held {
		if w.holders[id] == nil {
			w.holders[id] = &holder{}
			due = true
		}
		w.holders[id].addrs = addrs
	}
	if due {
		w.next = now
	}
	return due
}

func (w *Watch) covers(a netip.Addr) bool {
	return slices.ContainsFunc(w.Subnets, func(p netip.Prefix) bool { return p.Contains(a) })
}

// foreign reports whether an address is of no use as a neighbor. A router may have the same link-local address in every
// VLAN, so those count only while no host of the subnets is known.
func (w *Watch) foreign(a netip.Addr) bool {
	switch {
	case w.Services[a], slices.Contains(w.Own, a):
		return true
	case w.covers(a):
		return false
	}
	hasIPv6 := slices.ContainsFunc(w.Subnets, func(p netip.Prefix) bool { return p.Addr().Is6() })
	return !a.Is6() || !a.IsLinkLocalUnicast() || !hasIPv6 || slices.ContainsFunc(w.neighbors, w.covers)
}

// learn notes a neighbor that was just seen, and reports whether it is new.
func (w *Watch) learn(a netip.Addr) (fresh bool) {
	if w.foreign(a) {
		return false
	}
	at := slices.Index(w.neighbors, a)
	if at >= 0 {
		w.neighbors = slices.Delete(w.neighbors, at, at+1)
	}
	w.neighbors = slices.Insert(w.neighbors, 0, a)
	if len(w.neighbors) > maxNeighbors {
		delete(w.macs, w.neighbors[maxNeighbors])
		w.neighbors = w.neighbors[:maxNeighbors]
	}
	return at < 0
}

// Recall adds neighbors from the kernel's table, behind those that were seen.
func (w *Watch) Recall(table []netip.Addr) {
	for _, a := range table {
		if len(w.neighbors) < maxNeighbors && !w.foreign(a) && !slices.Contains(w.neighbors, a) {
			w.neighbors = append(w.neighbors, a)
		}
	}
}

// Observe handles a packet of another host.
func (w *Watch) Observe(now time.Duration, s Packet) {
	if !w.covers(s.Sender) && !w.covers(s.Target) && !slices.Contains(w.neighbors, s.Sender) && !slices.Contains(w.Hints[:], s.Sender) {
		return // the port may have been moved to another VLAN
	}
	if s.Reply && w.fromOtherInterface(s) {
		return
	}
	if w.covers(s.Sender) { // a request, so the interface is in this LAN after all
		w.elsewhere = slices.DeleteFunc(w.elsewhere, func(m MAC) bool { return m == s.MAC })
	}
	if !w.foreign(s.Sender) {
		w.macs[s.Sender] = s.MAC
	}
	if w.learn(s.Sender) && w.unansweredSince != 0 && now >= w.urgentUntil {
		w.search = []netip.Addr{s.Sender}
		w.next = min(w.next, now+retryInterval)
	}
	// A standby without an address here probes by unicast only while it gets responses.
	standby := !s.Sender.IsValid() && w.Services[s.Target]
	if s.Direct && standby {
		w.probedAt = now
	}
	if s.Direct && (s.Reply || standby) {
		w.responded(response{s.Sender, s.MAC, now})
	}
}

// fromOtherInterface reports whether a host has replied through another interface than before. Linux answers ARP requests
// for all its addresses on each interface, so a port that was moved to another VLAN still reaches the hosts that are in both.
func (w *Watch) fromOtherInterface(s Packet) bool {
	known := w.macs[s.Sender]
	for _, h := range w.holders {
		if slices.Contains(h.addrs, s.Sender) {
			known = h.mac
		}
	}
	if slices.Contains(w.elsewhere, s.MAC) {
		return true
	}
	if known == (MAC{}) || known == s.MAC || w.OnOtherLink == nil || !w.OnOtherLink(s.MAC) {
		return false
	}
	w.elsewhere = append(w.elsewhere[max(len(w.elsewhere)-maxNeighbors, 0):], s.MAC)
	return true
}

func (w *Watch) responded(r response) {
	for _, h := range w.holders {
		if !slices.Contains(h.addrs, r.from) {
			continue
		}
		if h.waited >= silentAfter+w.patience {
			h.confirmedAt = r.at + confirmAfter
		}
		h.exchange, h.mac = exchange{}, r.mac
		w.holderHeard = true
	}
	if r.mac != w.responses[0].mac {
		w.responses[1] = w.responses[0]
	}
	w.responses[0] = r
	replaces := w.witness.at == 0 || w.asked.waited > 0 || r.from == w.witness.from
	if replaces && !w.foreign(r.from) && !w.isHolder(r.mac) {
		w.witness, w.asked = r, exchange{}
	}
	w.exchange, w.verifying, w.dead = exchange{}, exchange{}, false
	if !w.waiting() {
		w.next = w.tick
	}
}

func (w *Watch) isHolder(m MAC) bool {
	for _, h := range w.holders {
		if h.mac == m {
			return true
		}
	}
	return false
}

// waiting reports whether any probe is unanswered.
func (w *Watch) waiting() bool {
	for _, h := range w.holders {
		if h.unansweredSince != 0 {
			return true
		}
	}
	return w.unansweredSince != 0 || w.asked.unansweredSince != 0
}

// Doubts reports whether the link of this node or another one may be dead.
func (w *Watch) Doubts() bool {
	for _, h := range w.holders {
		if h.waited > 0 {
			return true
		}
	}
	return w.waited > 0 || w.Silent
}

// Step returns the probes to send. untilTick is the time until the next regular one.
func (w *Watch) Step(now, untilTick time.Duration) (probes []Probe) {
	if now < w.next {
		return nil
	}
	doubted := w.Doubts()
	w.advance(now)
	if w.Doubts() && !doubted || w.asked.waited > 0 && w.asked.waited < 2*retryInterval {
		w.urgentUntil = now + urgentFor + w.patience
	}
	for _, id := range slices.Sorted(maps.Keys(w.holders)) {
		probes = append(probes, w.probeHolder(now, w.holders[id]))
	}
	proven := len(w.holders) > 0 || w.probedAt != 0 && now < w.probedAt+heardFor
	if !proven || w.Doubts() {
		probes = append(probes, w.probeNeighbors(now)...)
	} else {
		w.asked = exchange{}
	}
	if len(probes) > 0 {
		w.sent(now)
	} else {
		w.exchange = exchange{}
	}
	w.tick = now + untilTick
	w.next = w.tick
	if len(probes) > 0 && (now < w.urgentUntil || !w.Doubts()) {
		w.next = min(w.tick, now+retryInterval)
	}
	return probes
}

// advance accounts for the time since the last step, and draws the conclusions.
func (w *Watch) advance(now time.Duration) {
	stalled := now - w.next
	if stalled < overdueAfter {
		stalled = 0
	}
	for _, h := range w.holders {
		h.advance(now, stalled)
	}
	wasSilent := w.isSilent()
	w.exchange.advance(now, stalled)
	w.asked.advance(now, stalled)
	w.verifying.advance(now, stalled)
	if w.isSilent() && !wasSilent {
		w.offered = medium.Neighbors{}
		w.offered.Add(w.neighbors...)
	}
	if w.isSilent() && w.Heard {
		w.verifying.sent(now)
	} else {
		w.verifying = exchange{}
	}
	w.dead = w.dead || w.verifying.waited >= verifyFor
}

func (w *Watch) isSilent() bool { return w.waited >= silentAfter+w.patience }

// probeHolder uses unicast while the holder responds. Otherwise it tries the holder's addresses in turn.
func (w *Watch) probeHolder(now time.Duration, h *holder) Probe {
	to := h.mac
	if h.unansweredSince != 0 {
		to = MAC{}
		h.turn++
	}
	h.sent(now)
	return w.probe(h.addrs[h.turn%len(h.addrs)], to)
}

// probeNeighbors probes the witness, and searches for another one if that does not respond.
func (w *Watch) probeNeighbors(now time.Duration) (probes []Probe) {
	if w.witness.at != 0 && w.asked.unansweredSince == 0 && !w.isHolder(w.witness.mac) {
		w.asked.sent(now)
		return []Probe{w.probe(w.witness.from, w.witness.mac)}
	}
	w.witness, w.asked = response{}, exchange{}
	if len(w.search) == 0 {
		w.search = slices.DeleteFunc(slices.Concat(w.Hints[:], w.neighbors), w.foreign)
	}
	count := min(len(w.search), searchWidth)
	for _, a := range w.search[:count] {
		probes = append(probes, w.probe(a, MAC{}))
	}
	w.search = w.search[count:]
	return probes
}

// probe names an address of the host's own as the sender if there is one, so that the target learns of this node.
func (w *Watch) probe(target netip.Addr, to MAC) Probe {
	suits := func(own netip.Addr) bool {
		if target.Is6() {
			return own.Is6() && own.IsLinkLocalUnicast()
		}
		return slices.ContainsFunc(w.Subnets, func(p netip.Prefix) bool { return p.Contains(own) && p.Contains(target) })
	}
	p := Probe{Target: target, To: to}
	if at := slices.IndexFunc(w.Own, suits); at >= 0 {
		p.Sender = w.Own[at]
	}
	return p
}

// Next returns when Step has something to do.
func (w *Watch) Next() time.Duration { return w.next }

// State returns the evidence for an address of a holder, which is 0 if no other node announces it.
func (w *Watch) State(now time.Duration, id routerid.ID) State {
	s := State{Silent: w.isSilent() || w.dead, Dead: w.dead}
	h := w.holders[id]
	if h == nil {
		h = &holder{}
	}
	// A holder that has never responded may be behind a switch that isolates its ports from each other. Another host
	// must then respond.
	expected := w.holderHeard || w.waited > 0 || w.dead
	s.Unconfirmed = expected && h.waited > 0 || now < h.confirmedAt
	s.WasConnected = w.holderHeard && (w.Silent || w.Heard)
	s.Split = w.holderHeard && h.waited >= splitAfter+w.patience
	if w.Silent || h.waited >= silentAfter+w.patience {
		s.Heard = slices.ContainsFunc(w.responses[:], func(r response) bool { return r.at != 0 && r.mac != h.mac && now < r.at+heardFor })
	}
	switch {
	case s.Silent:
		s.Neighbors = w.offered
	case s.Heard:
		s.Neighbors.Add(w.witness.from)
	}
	return s
}
