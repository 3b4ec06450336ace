package protocol

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

const (
	// reprobeInterval is how often an unreachable host is probed.
	reprobeInterval = 250 * time.Millisecond
	// retryAfter is the pause between two subscriptions, and refusedFor the pause after a refused one.
	retryAfter = 50 * time.Millisecond
	refusedFor = time.Second
	// Patience is the idle timeout of a stream, and how long records outlive their stream while the host responds:
	// connections break for many reasons, and are reopened at once.
	Patience = 3 * time.Second
	// KeepAlive is the maximum interval between two messages of a stream.
	KeepAlive = time.Second
)

// stream is the state of a subscription.
type stream uint8

const (
	closed stream = iota
	opening
	open // its first update has arrived
)

// peer is the failure detector's state for another node.
type peer struct {
	id       routerid.ID
	interval time.Duration // of its heartbeats, or of this node's if those are slower

	// Its place in the list.
	added      bool          // by SetOthers, and no stream from it has opened yet
	removed    bool          // by SetOthers
	streamedAt time.Duration // when it was removed, or last had an open stream after that

	// Its host.
	alive           bool          // answers directly
	reachable       bool          // alive, or reached by another peer
	unansweredSince time.Duration // time of the first unanswered probe; 0: none
	respondedAt     time.Duration
	probeAt         time.Duration
	listens         bool          // according to the last probe
	denied          time.Duration // when a refused probe was attributed to a firewall; 0: not the latest result

	// Its srrd.
	trust           trust
	stream          stream
	process         uint64 // that sends the stream; see Hello
	via             routerid.ID
	retryAt         time.Duration
	openedAt        time.Duration // when the stream opened
	silentSince     time.Duration // since when this node has listened in vain for a heartbeat or an update
	streamlessSince time.Duration // since when it is reachable without a stream
	known           bool          // its records, or their absence, are known; only then is it reported reachable
	hears           []routerid.ID
	records         map[string]medium.Version // by service
	holds           map[string]bool           // the services that it held according to its last update
	highest         uint64                    // of its incarnations
}

// connected reports whether there is a direct, open stream from the peer's srrd.
func (p *peer) connected() bool { return p.alive && p.stream == open && p.via == 0 }

// grace is both the time from the last heartbeat to a probe and the probe's timeout: three heartbeat intervals in all.
func (p *peer) grace() time.Duration { return p.interval * 3 / 2 }

// extraGrace is how much longer a host may be silent because of the tolerance. Very short heartbeat intervals are made
// up to three times reprobeInterval, so that a host has time to respond after a stall.
func (c *Core) extraGrace(p *peer) time.Duration {
	if c.opt.Tolerance == 0 {
		return 0
	}
	return c.opt.Tolerance + 3*max(reprobeInterval-p.interval, 0)
}

func (c *Core) peer(id routerid.ID) *peer {
	if i := slices.IndexFunc(c.peers, func(p *peer) bool { return p.id == id }); i >= 0 {
		return c.peers[i]
	}
	return nil
}

// relayFor returns a connected peer that reaches the given one; 0 if there is none.
func (c *Core) relayFor(of *peer) routerid.ID {
	for _, p := range c.peers {
		if p != of && p.connected() && slices.Contains(p.hears, of.id) {
			return p.id
		}
	}
	return 0
}

// HandleHeartbeat records a sign of life from a peer's srrd.
func (c *Core) HandleHeartbeat(now time.Duration, id routerid.ID) {
	p := c.peer(id)
	p.silentSince = now
	p.hostResponded(now)
}

// hostStalled reports whether the host has left probes unanswered for a while. The silence of its srrd does not count
// meanwhile: the heartbeat timeout decides about a host.
func (p *peer) hostStalled(now time.Duration) bool {
	return p.unansweredSince != 0 && now >= p.unansweredSince+KeepAlive
}

func (p *peer) hostResponded(now time.Duration) {
	if p.hostStalled(now) {
		p.silentSince, p.streamlessSince = now, now
	}
	p.alive, p.unansweredSince, p.denied = true, 0, 0
	p.probeAt = now + p.grace()
	p.respondedAt = now
}

// LostHosts returns when each host that has been declared dead last responded.
func (c *Core) LostHosts() map[routerid.ID]time.Duration {
	lost := map[routerid.ID]time.Duration{}
	for _, p := range c.peers {
		if !p.alive {
			lost[p.id] = p.respondedAt
		}
	}
	return lost
}

// SilentDaemons returns since when srrd has been silent on each host that responds, if that is longer than a host may be.
func (c *Core) SilentDaemons(now time.Duration) (silent map[routerid.ID]time.Duration) {
	for _, p := range c.peers {
		limit := max(2*p.grace(), KeepAlive+p.grace()) + c.extraGrace(p)
		if p.alive && !p.untrusted() && now >= p.silentSince+limit {
			if silent == nil {
				silent = map[routerid.ID]time.Duration{}
			}
			silent[p.id] = p.silentSince
		}
	}
	return silent
}

// HandleProbeResult handles a probe that the peer's kernel has accepted (listens) or refused.
func (c *Core) HandleProbeResult(now time.Duration, id routerid.ID, listens bool) {
	p := c.peer(id)
	if !c.listening || p == nil { // a probe may outlast a removed peer
		return
	}
	if !listens && c.relayFor(p) != 0 { // its srrd is connected to other peers, so a firewall has refused
		p.denied = now
		return
	}
	p.hostResponded(now)
	p.listens = listens
	if p.via != 0 {
		c.disconnect(p)
	}
	if !listens && p.stream == closed {
		c.silent(p, 0)
	}
}

// HandleDetour handles a probe that succeeded only at another address of the peer than that of its stream. The stream
// is reopened at once, since the peer's news would otherwise wait for the idle timeout.
func (c *Core) HandleDetour(now time.Duration, id routerid.ID) {
	if p := c.peer(id); p != nil && p.connected() && now >= p.openedAt+p.grace() {
		c.disconnect(p)
	}
}

// HandleSubscriber notes that a node has subscribed to this one, and probes it at once unless a stream from it exists.
// An old stream is reopened: the peer may have given up both connections during a stall that this node could not notice,
// and its news would then arrive only after the idle timeout. So is a stream from the srrd of a former boot.
func (c *Core) HandleSubscriber(now time.Duration, id routerid.ID, h Hello) {
	p := c.peer(id)
	if p == nil {
		return
	}
	mayBeDead := now >= p.openedAt+Patience || h.Process != p.process
	if p.connected() && mayBeDead {
		c.disconnect(p)
	}
	if p.stream == closed {
		p.probeAt, p.retryAt = now, 0
	}
}

// HandleHello handles the first message of a peer's stream.
func (c *Core) HandleHello(now time.Duration, id routerid.ID, h Hello) {
	p := c.peer(id)
	p.interval = max(c.opt.Heartbeat, h.Heartbeat)
	p.process = h.Process
	c.checkIncarnation(now, h.Highest)
}

// HandleUpdate applies an update from a peer. After an error the caller must close the stream.
func (c *Core) HandleUpdate(now time.Duration, id routerid.ID, u Update) error {
	p := c.peer(id)
	if p.stream == closed { // just disconnected
		return nil
	}
	if p.stream == opening { // records missing from the first update were flushed meanwhile
		u.Flushed = slices.Sorted(maps.Keys(p.records))
		clear(p.holds)
		p.openedAt = now
	}
	told := make(map[string]bool, len(u.Records))
	slices.SortStableFunc(u.Records, nodeRecordFirst)
	for _, r := range u.Records {
		name := r.Key().Service
		was, there := p.records[name]
		if !there && len(p.records) >= 2*maxRecords { // those that this update flushes are still there
			return fmt.Errorf("%w: more than %d records", ErrMalformed, maxRecords)
		}
		told[name] = true
		if was.Less(r.Version) && r.Version.Incarnation >= p.highest {
			p.records[name], p.highest = r.Version, r.Version.Incarnation
			c.emit(medium.Seen{Record: r})
		}
		delete(p.holds, name)
		if r.Instance != nil && r.Instance.Holds() && p.records[name] == r.Version {
			p.holds[name] = true
		}
	}
	for _, name := range u.Flushed {
		if !told[name] {
			c.flush(p, name, 0)
			delete(p.holds, name)
		}
	}
	p.trust, p.added = trust{}, false
	p.stream, p.known, p.hears = open, true, u.Hears
	p.silentSince = now
	if p.via == 0 {
		p.hostResponded(now)
	}
	return nil
}

func nodeRecordFirst(a, b medium.Record) int {
	switch {
	case a.Node != nil && b.Node == nil:
		return -1
	case a.Node == nil && b.Node != nil:
		return 1
	}
	return 0
}

// HandleStreamEnd handles a stream that has ended or failed to open. refused means an authentication or protocol error.
func (c *Core) HandleStreamEnd(now time.Duration, id routerid.ID, refused bool) {
	p := c.peer(id)
	if p.stream == open { // a probe shows best whether srrd has exited
		p.probeAt, p.streamedAt = now, now
	} else {
		p.retryAt = now + retryAfter
	}
	p.stream, p.via, p.listens = closed, 0, false
	if refused {
		p.retryAt = now + refusedFor
		c.silent(p, 0)
	}
}

func (c *Core) disconnect(p *peer) {
	if p.stream != closed {
		c.act(Action{Do: Disconnect, Peer: p.id})
	}
	p.stream, p.via = closed, 0
}

// silent handles a peer whose host is up but whose srrd is silent. Its records are flushed, as ospfd flushes those of a
// client that disconnects. silentFor is how long this node has waited for it.
func (c *Core) silent(p *peer, silentFor time.Duration) {
	c.forget(p, silentFor)
	p.known = true
}

func (c *Core) forget(p *peer, silentFor time.Duration) {
	for _, name := range slices.Sorted(maps.Keys(p.records)) {
		c.flush(p, name, silentFor)
	}
}

func (c *Core) flush(p *peer, name string, silentFor time.Duration) {
	if version, there := p.records[name]; there {
		delete(p.records, name)
		c.emit(medium.Gone{Key: medium.Key{Author: p.id, Service: name}, Version: version, Silent: silentFor})
	}
}

// watch checks all hosts before the streams: a peer's reachability depends on the other peers.
func (c *Core) watch(now time.Duration) {
	lost := false
	isolatedAt := c.isolatedAt()
	for _, p := range c.peers {
		lost = c.watchHost(now, p, isolatedAt) || lost
	}
	for _, p := range c.peers {
		c.watchStream(now, p)
	}
	c.watchGateway(now, lost && !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.alive }))
}

// timeoutOf returns when the wait for a host with an unanswered probe ends.
func (c *Core) timeoutOf(p *peer) time.Duration {
	return p.unansweredSince + p.grace() + c.extraGrace(p)
}

// watchHost probes a host whose heartbeats are missing, and reports whether it was just declared dead. The kernel still
// responds while srrd restarts or is starved of CPU.
func (c *Core) watchHost(now time.Duration, p *peer, isolatedAt time.Duration) (lost bool) {
	lost = p.alive && p.unansweredSince != 0 && c.wakeAt(now, max(c.timeoutOf(p), isolatedAt))
	if lost {
		p.alive, p.listens, p.unansweredSince = false, false, 0
		c.disconnect(p)
	}
	if !c.wakeAt(now, p.probeAt) {
		return lost
	}
	c.act(Action{Do: Probe, Peer: p.id})
	p.probeAt = now + reprobeInterval
	if p.alive {
		p.probeAt = now + p.interval/2
		if p.unansweredSince == 0 {
			p.unansweredSince = now
		}
		if now > p.unansweredSince+p.grace() { // within the tolerance
			p.probeAt = now + reprobeInterval/2
		}
		if p.unansweredSince != now || p.stream == open { // not on every probe of a host without srrd
			c.gateway.probeAt = now
			c.gateway.isUrgent = true
		}
	}
	c.wakeAt(now, p.probeAt)
	return lost
}

// watchStream subscribes to a reachable peer, through a relay if there is no direct path.
func (c *Core) watchStream(now time.Duration, p *peer) {
	via := c.relayFor(p)
	if !p.alive && via == 0 && p.denied != 0 && now < p.denied+2*reprobeInterval {
		// The relay's report was stale, because it has died or hangs: the refusal did not come from a firewall.
		c.HandleProbeResult(now, p.id, false)
		c.wakeAt(now, p.probeAt)
	}
	was := p.reachable
	p.reachable = p.alive || via != 0
	if !p.reachable {
		p.known = false // its records stay, as those of a router that has died
		c.disconnect(p)
		return
	}
	if !was || p.hostStalled(now) {
		p.silentSince, p.streamlessSince = now, now
	}
	if p.stream == open {
		p.streamlessSince = now
	}
	if p.stream != open && c.wakeAt(now, max(p.streamlessSince, p.silentSince+c.opt.Tolerance)+Patience) {
		c.silent(p, now-p.silentSince)
	}
	if p.stream != closed || p.alive && !p.listens || !c.wakeAt(now, p.retryAt) {
		return
	}
	p.stream = opening
	if !p.alive {
		p.via = via
	}
	c.act(Action{Do: Subscribe, Peer: p.id, Via: p.via})
}
