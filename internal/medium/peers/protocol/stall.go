package protocol

import "time"

// resumed is called after this process has stalled. The stall does not count toward the waits for the hosts and the
// streams of the peers. After a long one they start over: a peer may have run unseen between two stalls of its own. A short
// one only prolongs them, or a busy node would never notice a dead or frozen peer. The latter requires a host that
// responds; see hostStalled.
func (c *Core) resumed(now, stall time.Duration) {
	isLong := stall >= max(KeepAlive, c.opt.Tolerance/2)
	c.gateway.unansweredSince = 0
	for _, p := range c.peers {
		if isLong {
			p.unansweredSince = 0
		}
		c.prolongProbe(now, stall, p)
		p.silentSince = min(p.silentSince+stall, now)
		p.streamlessSince = min(p.streamlessSince+stall, now)
		if isLong || now >= p.respondedAt+stall+KeepAlive {
			p.silentSince = now
			p.streamlessSince = now
		}
	}
}

// prolongProbe extends the wait for a host by a stall of this process. Responses may be queued, so a new probe gets its
// full timeout.
func (c *Core) prolongProbe(now, stall time.Duration, p *peer) {
	since := max(p.unansweredSince+stall, now-c.extraGrace(p))
	if p.unansweredSince == 0 || since >= now {
		p.unansweredSince = 0
		return
	}
	p.unansweredSince = since
	p.probeAt = now
}
