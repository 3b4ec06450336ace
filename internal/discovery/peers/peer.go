package peers

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
)

const (
	// reprobeInterval is how often a host is asked that cannot be reached.
	reprobeInterval = 250 * time.Millisecond
	// retryAfter is the pause between two subscriptions, and refusedFor that after one that was not permitted.
	retryAfter = 50 * time.Millisecond
	refusedFor = time.Second
	// Patience is how long a stream may say nothing, and how long records outlive their stream on a
	// host that answers: connections break for many reasons, and are made again at once.
	Patience = 3 * time.Second
	// KeepAlive is how often a stream says something at least.
	KeepAlive = time.Second
)

// stream is how far a subscription has come.
type stream uint8

const (
	closed stream = iota
	opening
	open // its first update is here
)

// peer is what is known of another node.
type peer struct {
	id       routerid.ID
	interval time.Duration // of its heartbeats, or of this node's if those are slower

	// Its host.
	alive           bool          // answers directly
	reachable       bool          // does so, or another peer hears it
	heard           time.Duration // its last sign
	unansweredSince time.Duration // when it was first asked in vain; 0: it was not
	probeAt         time.Duration
	listens         bool          // by the last answer of its kernel
	denied          time.Duration // when its kernel said no, and was not believed; 0: that is not its last sign

	// Its srrd.
	trust           trust
	stream          stream
	via             routerid.ID
	retryAt         time.Duration
	streamlessSince time.Duration // since when it is there without a stream
	known           bool          // what it says, or that it says nothing; only then it counts as reachable
	hears           []routerid.ID
	records         map[string]discovery.Version // by service
	highest         uint64                       // of its incarnations
}

// connected reports whether its srrd is heard, and directly.
func (p *peer) connected() bool { return p.alive && p.stream == open && p.via == 0 }

// grace is how late a heartbeat is when the host is asked, and how long it then has to answer: three
// heartbeats in all.
func (p *peer) grace() time.Duration { return p.interval * 3 / 2 }

func (c *Core) peer(id routerid.ID) *peer {
	if i := slices.IndexFunc(c.peers, func(p *peer) bool { return p.id == id }); i >= 0 {
		return c.peers[i]
	}
	return nil
}

// relayFor names a peer that hears another one; 0: none does.
func (c *Core) relayFor(of *peer) routerid.ID {
	for _, p := range c.peers {
		if p != of && p.connected() && slices.Contains(p.hears, of.id) {
			return p.id
		}
	}
	return 0
}

// HandleHeartbeat: a heartbeat has come.
func (c *Core) HandleHeartbeat(now time.Duration, id routerid.ID) {
	p := c.peer(id)
	p.alive, p.heard, p.unansweredSince, p.denied = true, now, 0, 0
	p.probeAt = now + p.grace()
}

// HandleProbeResult: the kernel of a peer has taken a connection, or said that nobody listens.
func (c *Core) HandleProbeResult(now time.Duration, id routerid.ID, listens bool) {
	p := c.peer(id)
	if !c.listening {
		return
	}
	if !listens && c.relayFor(p) != 0 { // its srrd talks to others: a firewall has said no
		p.denied = now
		return
	}
	c.HandleHeartbeat(now, id)
	if p.listens = listens; p.via != 0 {
		c.disconnect(p)
	}
	if !listens && p.stream == closed {
		c.silent(p)
	}
}

// HandleSubscriber: a node has subscribed to this one, so it is worth asking.
func (c *Core) HandleSubscriber(now time.Duration, id routerid.ID) {
	if p := c.peer(id); p != nil && p.stream == closed {
		p.probeAt, p.retryAt = now, 0
	}
}

// HandleHello: the stream of a peer has begun.
func (c *Core) HandleHello(now time.Duration, id routerid.ID, h Hello) {
	c.peer(id).interval = max(c.opt.Heartbeat, h.Heartbeat)
	c.checkIncarnation(now, h.Highest)
}

// HandleUpdate: an update has come. After an error the stream is to be ended.
func (c *Core) HandleUpdate(now time.Duration, id routerid.ID, u Update) error {
	p := c.peer(id)
	if p.stream == closed { // it was hung up a moment ago
		return nil
	}
	if p.stream == opening { // what the first one lacks has ended meanwhile
		u.Flushed = slices.Sorted(maps.Keys(p.records))
	}
	told := make(map[string]bool, len(u.Records))
	slices.SortStableFunc(u.Records, nodeRecordFirst)
	for _, r := range u.Records {
		name := r.Key().Service
		was, there := p.records[name]
		if !there && len(p.records) >= 2*maxRecords { // those that this update flushes are still there
			return fmt.Errorf("%w: more than %d records", ErrMalformed, maxRecords)
		}
		if told[name] = true; was.Less(r.Version) && r.Version.Incarnation >= p.highest {
			p.records[name], p.highest = r.Version, r.Version.Incarnation
			c.emit(discovery.Seen{Record: r})
		}
	}
	for _, name := range u.Flushed {
		if !told[name] {
			c.flush(p, name)
		}
	}
	p.trust = trust{}
	if p.stream, p.known, p.hears = open, true, u.Hears; p.via == 0 {
		c.HandleHeartbeat(now, id)
	}
	return nil
}

func nodeRecordFirst(a, b discovery.Record) int {
	switch {
	case a.Node != nil && b.Node == nil:
		return -1
	case a.Node == nil && b.Node != nil:
		return 1
	}
	return 0
}

// HandleStreamEnd: a stream has ended, or did not begin. Refused: one side does not believe or understand the other.
func (c *Core) HandleStreamEnd(now time.Duration, id routerid.ID, refused bool) {
	p := c.peer(id)
	if p.stream == open { // its kernel tells best whether srrd has ended
		p.probeAt = now
	} else {
		p.retryAt = now + retryAfter
	}
	p.stream, p.via, p.listens = closed, 0, false
	if refused {
		p.retryAt = now + refusedFor
		c.silent(p)
	}
}

func (c *Core) disconnect(p *peer) {
	if p.stream != closed {
		c.act(Action{Do: Disconnect, Peer: p.id})
	}
	p.stream, p.via = closed, 0
}

// silent: its host is there, and srrd says nothing. Its records go, as ospfd flushes those of a client that ends.
func (c *Core) silent(p *peer) {
	c.forget(p)
	p.known = true
}

func (c *Core) forget(p *peer) {
	for _, name := range slices.Sorted(maps.Keys(p.records)) {
		c.flush(p, name)
	}
}

func (c *Core) flush(p *peer, name string) {
	if version, there := p.records[name]; there {
		delete(p.records, name)
		c.emit(discovery.Gone{Key: discovery.Key{Author: p.id, Service: name}, Version: version})
	}
}

// resetProbes: this process has stood still. Answers may be waiting for it, so no question counts as unanswered.
func (c *Core) resetProbes() {
	c.gateway.unansweredSince = 0
	for _, p := range c.peers {
		p.unansweredSince = 0
	}
}

// watch looks at all hosts first: whether one is there depends on the others.
func (c *Core) watch(now time.Duration) {
	lost := false
	for _, p := range c.peers {
		lost = c.watchHost(now, p) || lost
	}
	for _, p := range c.peers {
		c.watchStream(now, p)
	}
	c.watchGateway(now, lost && !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.alive }))
}

// watchHost asks a host whose heartbeats are missing, and reports whether it is lost now. A srrd that is
// restarted, or gets no processor, has a kernel that answers for it.
func (c *Core) watchHost(now time.Duration, p *peer) (lost bool) {
	if lost = p.alive && p.unansweredSince != 0 && c.wakeAt(now, p.unansweredSince+p.grace()); lost {
		p.alive, p.listens, p.unansweredSince = false, false, 0
		c.disconnect(p)
	}
	if !c.wakeAt(now, p.probeAt) {
		return lost
	}
	c.act(Action{Do: Probe, Peer: p.id})
	if p.probeAt = now + reprobeInterval; p.alive {
		p.probeAt = now + p.interval/2
		if p.unansweredSince == 0 {
			p.unansweredSince = now
		}
		if p.unansweredSince != now || p.stream == open { // not for each question to a host without srrd
			c.gateway.probeAt = now
		}
	}
	c.wakeAt(now, p.probeAt)
	return lost
}

// watchStream subscribes to a peer that is there, through another one where there is no direct way.
func (c *Core) watchStream(now time.Duration, p *peer) {
	via := c.relayFor(p)
	if !p.alive && via == 0 && p.denied != 0 && now < p.denied+2*reprobeInterval {
		// The word of the witness was old, as it has died or stands still: it was no firewall that said no.
		c.HandleProbeResult(now, p.id, false)
		c.wakeAt(now, p.probeAt)
	}
	was := p.reachable
	if p.reachable = p.alive || via != 0; !p.reachable {
		p.known = false // its records stay, as those of a router that has died
		c.disconnect(p)
		return
	}
	if !was || p.stream == open {
		p.streamlessSince = now
	}
	if p.stream != open && c.wakeAt(now, p.streamlessSince+Patience) {
		c.silent(p)
	}
	if p.stream != closed || p.alive && !p.listens || !c.wakeAt(now, p.retryAt) {
		return
	}
	if p.stream = opening; !p.alive {
		p.via = via
	}
	c.act(Action{Do: Subscribe, Peer: p.id, Via: p.via})
}
