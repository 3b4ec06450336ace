// Package linkwatch decides whether a node reaches a LAN. It is pure: package lan has the sockets.
//
// A switch port can keep its carrier and forward nothing. So each node probes the LANs of the service addresses: a
// standby probes the holder, and all probe the gateway, or else any neighbor. Silence alone proves nothing, since those may
// be gone. A link is dead only if they stay silent while they respond to another node (docs/internals/decisions/lans.md).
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
	// searchSteps is how many steps keep that rate to find a neighbor, after a report of another node.
	searchSteps  = 6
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
	MAC      MAC                 // of the interface
	Gateway  Probe               // for the default gateway on the link; zero: there is none
	Subnets  []netip.Prefix      // of the service addresses; only hosts in them count
	Own      []netip.Addr        // the host's addresses on the link
	Services map[netip.Addr]bool // the addresses of all services
	// Held are the addresses on the link that other nodes announce, in a stable order.
	Held map[routerid.ID][]netip.Addr
	// Silent, Heard, GatewayHeard and Hints sum up the other nodes' medium.LANReport.
	Silent, Heard, GatewayHeard bool
	WasConnected                bool // another node reports a split, or that the nodes have reached each other here
	Hints                       medium.Neighbors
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
	Silent bool // the gateway does not respond, or no host does
	Dead   bool // no host responds, not even those that respond to another node
	// GatewayLost: the gateway does not respond, although that of another node does.
	GatewayLost bool
	// GatewayHeard: the gateway has responded since another node became silent.
	GatewayHeard bool
	// Heard: a host other than the holder responds. It is determined only while another node may be cut off.
	Heard bool
	// Unconfirmed: the holder or the gateway does not respond, or has only just begun to respond again.
	Unconfirmed bool
	// Doubted: the last probe of the gateway is unanswered. Without a gateway, no host is known to respond.
	Doubted bool
	Split   bool // the holder has not responded for seconds
	// WasConnected: the nodes have reached each other here. It is set only while another node has a doubt.
	WasConnected bool
	Neighbors    medium.Neighbors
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
	anyHost  path
	gateway  path
	patience time.Duration

	next        time.Duration // when step has something to do
	tick        time.Duration // the next regular probe
	searches    int           // what remains of searchSteps
	askedAt     time.Duration // when another node became silent
	holders     map[routerid.ID]*holder
	knowsNoHost bool // the last step had none to probe
	holderHeard bool // a holder has ever responded here, so the switch does not isolate the nodes from each other

	gatewayMAC MAC                // of its last response
	neighbors  []netip.Addr       // the most recently seen first
	macs       map[netip.Addr]MAC // of the neighbors
	elsewhere  []MAC              // see fromOtherInterface
	search     []netip.Addr       // those that remain to be probed in this pass
	witness    response           // of a neighbor that is no holder
	asked      exchange           // with the witness
	probedAt   time.Duration      // when a standby without an address on the link last proved it
	responses  [2]response        // the last ones of two different hosts
	offered    medium.Neighbors   // to the other nodes, while no host responds
}

// New returns a watch without an assignment. patience extends every wait that can move a service.
func New(patience time.Duration) *Watch {
	unused := path{timeout: silentAfter + patience}
	return &Watch{anyHost: unused, gateway: unused, patience: patience, holders: map[routerid.ID]*holder{}, macs: map[netip.Addr]MAC{}}
}

// Assign replaces the assignment, and reports whether a step is due because of that.
func (w *Watch) Assign(now time.Duration, a Assignment) (due bool) {
	asked := a.Silent && !w.Silent
	newlyHeard := a.Heard && !w.Heard
	hinted := newlyHeard || a.Hints != w.Hints
	gatewayHeard := a.GatewayHeard && !w.GatewayHeard
	due = asked || hinted || gatewayHeard || w.next == 0
	if asked {
		w.askedAt = now
	}
	if asked || hinted {
		w.searches = searchSteps
	}
	if a.Gateway.Target != w.Gateway.Target {
		w.gateway = path{timeout: w.gateway.timeout}
	}
	w.Assignment = a
	w.holderHeard = w.holderHeard || a.WasConnected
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
		w.next = min(w.next, now) // it keeps its place in the queue of the Budget
	}
	return due
}

// Probe makes a step due, in which the earlier probes of a standby prove nothing.
func (w *Watch) Probe(now time.Duration) {
	w.probedAt = 0
	w.next = min(w.next, now)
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
	isGateway := s.Sender.IsValid() && s.Sender == w.Gateway.Target
	isNeighbor := slices.Contains(w.neighbors, s.Sender) || slices.Contains(w.Hints[:], s.Sender)
	isOnLAN := isNeighbor || w.covers(s.Sender) || w.covers(s.Target)
	if !isOnLAN && !isGateway {
		return // the port may have been moved to another VLAN
	}
	if s.Reply && w.fromOtherInterface(s) {
		return
	}
	if isGateway && s.Reply && s.Direct {
		w.gateway.responded(now)
		w.gatewayMAC = s.MAC
		w.relax()
	}
	if isGateway && w.foreign(s.Sender) {
		return
	}
	if w.covers(s.Sender) { // a request, so the interface is in this LAN after all
		w.elsewhere = slices.DeleteFunc(w.elsewhere, func(m MAC) bool { return m == s.MAC })
	}
	if !w.foreign(s.Sender) {
		w.macs[s.Sender] = s.MAC
	}
	if w.learn(s.Sender) && w.anyHost.silent() && w.urgency() == atRest {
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
	replaces := w.witness.at == 0 || w.asked.waited > 0 || r.from == w.witness.from || r.from == w.Gateway.Target
	if replaces && !w.foreign(r.from) && !w.isHolder(r) {
		w.witness = r
		w.asked = exchange{}
		w.searches = 0
	}
	w.anyHost.responded(r.at)
	w.relax()
}

// relax cancels a retry that a response has made needless.
func (w *Watch) relax() {
	if w.urgency() == atRest {
		w.next = w.tick
	}
}

// isFrom reports whether a response is that of a holder. With proxy ARP all hosts have the same MAC address, but a node
// never names its own address in a hint.
func (w *Watch) isFrom(h *holder, r response) bool {
	hinted := r.from.IsValid() && slices.Contains(w.Hints[:], r.from)
	return r.mac == h.mac && !hinted
}

func (w *Watch) isHolder(r response) bool {
	return w.anyHolder(func(h *holder) bool { return w.isFrom(h, r) })
}

func (w *Watch) anyHolder(is func(*holder) bool) bool {
	for _, h := range w.holders {
		if is(h) {
			return true
		}
	}
	return false
}

// Doubts reports whether the link of this node or another one may be dead.
func (w *Watch) Doubts() bool {
	return w.Silent || w.anyHost.waited > 0 || w.anyHolder(func(h *holder) bool { return h.waited > 0 })
}

// urgency is how close a watch is to a verdict.
type urgency int

const (
	atRest    urgency = iota
	searching         // for a neighbor or a holder
	retrying          // this node may become silent
	answering         // another node is silent
	verifying         // this node is silent, and another one is not
)

func (w *Watch) urgency() urgency {
	maySplit := func(h *holder) bool { return h.unanswered() && h.waited < splitAfter+w.patience }
	switch {
	case w.anyHost.dead():
		return atRest
	case w.anyHost.suspect() && w.Heard, w.gateway.suspect() && w.GatewayHeard:
		return verifying
	case w.searches > 0 && w.Silent:
		return answering
	case w.anyHost.retrying(), w.gateway.retrying():
		return retrying
	case w.searches > 0, w.asked.unanswered(), w.anyHolder(maySplit):
		return searching
	}
	return atRest
}

// step returns the probes to send, of which width may be for neighbors. untilTick is the time until the next regular one.
func (w *Watch) step(now, untilTick time.Duration, width int) (probes []Probe) {
	if now < w.next {
		return nil
	}
	w.advance(now)
	for _, id := range slices.Sorted(maps.Keys(w.holders)) {
		probes = append(probes, w.probeHolder(now, w.holders[id]))
	}
	hasGateway := w.Gateway.Target.IsValid()
	if hasGateway {
		width = 1
	}
	gatewayIsNeighbor := !w.foreign(w.Gateway.Target)
	probedByStandby := w.probedAt != 0 && now < w.probedAt+heardFor
	proven := len(w.holders) > 0 || probedByStandby
	switch {
	case gatewayIsNeighbor && !w.gateway.unanswered(), proven && !w.Doubts():
		w.asked = exchange{}
	default:
		probes = append(probes, w.probeNeighbors(now, width)...)
	}
	w.knowsNoHost = len(probes) == 0 && !gatewayIsNeighbor && !probedByStandby
	if len(probes) > 0 || gatewayIsNeighbor {
		w.anyHost.sent(now)
	} else {
		w.anyHost.exchange = exchange{}
	}
	if hasGateway {
		probes = append(probes, w.probeGateway(now))
	}
	w.searches = max(w.searches-1, 0)
	w.tick = now + untilTick
	w.next = min(w.tick, now+retryInterval)
	w.relax()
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
	if !w.anyHost.silent() {
		w.offered = medium.Neighbors{}
		w.offered.Add(w.neighbors...)
	}
	w.asked.advance(now, stalled)
	w.anyHost.judge(now, stalled, w.Heard)
	w.gateway.judge(now, stalled, w.GatewayHeard)
}

// probeGateway uses unicast while the gateway responds.
func (w *Watch) probeGateway(now time.Duration) Probe {
	p := w.Gateway
	if w.gateway.respondedAt != 0 && !w.gateway.unanswered() {
		p.To = w.gatewayMAC
	}
	w.gateway.sent(now)
	return p
}

// probeHolder uses unicast while the holder responds. Otherwise it tries the holder's addresses in turn.
func (w *Watch) probeHolder(now time.Duration, h *holder) Probe {
	to := h.mac
	if h.unanswered() {
		to = MAC{}
		h.turn++
	}
	h.sent(now)
	return w.probe(h.addrs[h.turn%len(h.addrs)], to)
}

// probeNeighbors probes the witness, and searches for another one if that does not respond.
func (w *Watch) probeNeighbors(now time.Duration, width int) (probes []Probe) {
	isGateway := func(a netip.Addr) bool { return a == w.Gateway.Target }
	if w.witness.at != 0 && !w.asked.unanswered() && !w.isHolder(w.witness) && !isGateway(w.witness.from) {
		w.asked.sent(now)
		return []Probe{w.probe(w.witness.from, w.witness.mac)}
	}
	w.witness, w.asked = response{}, exchange{}
	if len(w.search) == 0 {
		w.search = slices.DeleteFunc(slices.Concat(w.Hints[:], w.neighbors), w.foreign)
	}
	w.search = slices.DeleteFunc(w.search, isGateway)
	count := min(len(w.search), width)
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

// Next returns when step has something to do.
func (w *Watch) Next() time.Duration { return w.next }

// State returns the evidence for an address of a holder, which is 0 if no other node announces it.
func (w *Watch) State(now time.Duration, id routerid.ID) State {
	s := State{Silent: w.anyHost.silent() || w.gateway.silent(), Dead: w.anyHost.dead(), GatewayLost: w.gateway.dead()}
	h := w.holders[id]
	if h == nil {
		h = &holder{}
	}
	// A holder that has never responded may be behind a switch that isolates its ports from each other. Another host
	// must then respond, if one ever has.
	fellSilent := w.anyHost.waited > 0 && w.anyHost.respondedAt != 0
	expected := w.holderHeard || fellSilent || w.anyHost.undecided() || w.urgency() == verifying || s.Dead
	holderMissing := expected && h.waited > 0
	s.Unconfirmed = holderMissing || w.gateway.undecided() || now < max(h.confirmedAt, w.anyHost.confirmedAt, w.gateway.confirmedAt)
	s.Doubted = w.anyHost.waited > 0 || w.knowsNoHost
	if w.gateway.respondedAt != 0 {
		s.Doubted = w.gateway.waited > 0
	}
	isRecent := func(at time.Duration) bool { return at != 0 && now < at+heardFor }
	s.GatewayHeard = w.Silent && w.gateway.waited == 0 && w.gateway.respondedAt >= w.askedAt && isRecent(w.gateway.respondedAt)
	s.WasConnected = w.holderHeard && (w.Silent || w.Heard)
	s.Split = w.holderHeard && h.waited >= splitAfter+w.patience
	if w.Silent || h.waited >= silentAfter+w.patience {
		isEvidence := func(r response) bool { return isRecent(r.at) && !w.isFrom(h, r) }
		s.Heard = isEvidence(w.witness) || slices.ContainsFunc(w.responses[:], isEvidence)
	}
	switch {
	case w.anyHost.silent():
		s.Neighbors = w.offered
	case s.Heard:
		s.Neighbors.Add(w.witness.from)
	}
	return s
}
