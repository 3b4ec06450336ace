package protocol

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
)

const (
	// gatewayProbeInterval is how often the gateway is probed while nothing is wrong.
	gatewayProbeInterval = time.Second
	// gatewayProbeSlack is the tolerance of that interval, for timer coalescing. A wakeup costs more than the probe,
	// and the broadcast wakes all other nodes of the LAN, too.
	gatewayProbeSlack = gatewayProbeInterval / 8
	// gatewayTimeout is how long probes may go unanswered: routers handle them at low priority.
	gatewayTimeout = 3 * time.Second
)

// Carrier stands for a link where no gateway answers, for a gateway without an IPv4 address, or for the
// network of a node that expects no peer.
const Carrier = routerid.ID(1)

// gateway lets a node that has lost all peers distinguish their failure from its own isolation.
type gateway struct {
	isUrgent         bool          // a peer is overdue
	id               routerid.ID   // 0: it does not answer
	unansweredSince  time.Duration // time of the first unanswered probe; 0: none
	probeAt          time.Duration
	lan              bool // a LAN with addresses of services has its carrier
	wasLostWithPeers bool // in the present isolation
}

// GatewayAnswered handles a response to a gateway probe.
func (c *Core) GatewayAnswered(id routerid.ID) {
	c.gateway.id = id
	c.gateway.unansweredSince = 0
}

// independent reports whether a gateway is none of the nodes.
func (c *Core) independent(id routerid.ID) bool {
	return id != 0 && id != c.opt.Self && c.peer(id) == nil
}

// LANAnswered handles the result of CheckLAN: whether an interface with service addresses has carrier.
func (c *Core) LANAnswered(carrier bool) { c.gateway.lan = carrier }

// isolatedAt returns when the wait for the last host ends, if all hosts have fallen silent together and the gateway does not
// respond; otherwise 0. No host is lost before that: an isolated node that still counted one would take over from the others.
func (c *Core) isolatedAt() time.Duration {
	gatewayResponds := c.gateway.id != 0 && c.gateway.unansweredSince == 0
	if gatewayResponds || c.opt.BesideOSPF {
		return 0
	}
	var last time.Duration
	limit := Never // of timeouts that can have the same cause
	for _, p := range c.peers {
		if !p.alive {
			continue
		}
		if p.unansweredSince == 0 {
			return 0
		}
		last = max(last, c.timeoutOf(p))
		limit = min(limit, c.timeoutOf(p)+2*p.grace())
	}
	if last > limit {
		return 0
	}
	return last
}

// watchGateway probes the gateway. alone means that the last peer was just lost. The gateway was probed together with
// that peer, so a probe still unanswered is attributed to the same fault.
func (c *Core) watchGateway(now time.Duration, alone bool) {
	g := &c.gateway
	if g.id != 0 && g.unansweredSince != 0 && (alone && now >= g.unansweredSince+c.opt.Heartbeat/2 || c.wakeAt(now, g.unansweredSince+gatewayTimeout+c.opt.Tolerance)) {
		g.wasLostWithPeers = alone && c.independent(g.id)
		g.id = 0
	}
	along := g.unansweredSince == 0 && now >= g.probeAt-2*gatewayProbeSlack // a heartbeat has woken this node anyway
	if !along && !c.wakeAt(now, g.probeAt) {
		return
	}
	c.act(Action{Do: ProbeGateway, Urgent: g.isUrgent || g.unansweredSince != 0})
	g.isUrgent = false
	if !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.connected() && p.unansweredSince == 0 }) {
		c.act(Action{Do: CheckLAN})
	}
	g.probeAt = now + gatewayProbeInterval + gatewayProbeSlack
	if g.unansweredSince != 0 {
		g.probeAt = now + reprobeInterval
	} else {
		g.unansweredSince = now
	}
	c.wakeAt(now, g.probeAt)
}
