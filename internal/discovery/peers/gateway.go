package peers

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
	// commonFaultWindow is the maximum spread between the last signs of life of hosts lost to one fault: a node that
	// cannot send still receives heartbeats until its streams end.
	commonFaultWindow = Patience + 3*gatewayProbeInterval
)

// Carrier stands for a link where no gateway answers, for a gateway without an IPv4 address, or for the
// network of a node that expects no peer.
const Carrier = routerid.ID(1)

// gateway lets a node that has lost all peers distinguish their failure from its own isolation.
type gateway struct {
	id              routerid.ID   // 0: it does not answer
	unansweredSince time.Duration // time of the first unanswered probe; 0: none
	probeAt         time.Duration
	heard           time.Duration // its last answer; 0: there was none
	lan             bool          // a LAN with addresses of services has its carrier
	unplugged       bool          // the interface to the peers has no carrier
}

// GatewayAnswered handles a response to a gateway probe.
func (c *Core) GatewayAnswered(now time.Duration, id routerid.ID) {
	g := &c.gateway
	if g.id, g.unansweredSince = id, 0; c.independent(id) {
		g.heard = now
	}
}

// independent reports whether a gateway is none of the nodes.
func (c *Core) independent(id routerid.ID) bool {
	return id != 0 && id != c.opt.Self && c.peer(id) == nil
}

// LANAnswered handles the result of CheckLAN: whether an interface with service addresses has carrier, and whether the
// interface to the peers has none.
func (c *Core) LANAnswered(carrier, unplugged bool) {
	c.gateway.lan, c.gateway.unplugged = carrier, unplugged
}

// lanServes reports whether clients on a LAN may still reach a node that reaches neither a peer nor the gateway. One
// peer and the gateway can fail together: they may be one machine, or share a power supply. If the gateway and several
// peers fall silent at once, the fault is taken to be here.
func (c *Core) lanServes() bool {
	g, lost := &c.gateway, 0
	for _, p := range c.peers {
		switch after, window := p.heard-g.heard, commonFaultWindow+p.interval; {
		case g.heard == 0 || after > window: // the gateway was already silent when this peer was lost
			return g.lan
		case p.heard != 0 && p.expected() && after >= -window:
			lost++
		}
	}
	return g.lan && lost < 2
}

// watchGateway probes the gateway. alone means that the last peer was just lost. The gateway was probed together with
// that peer, so a probe still unanswered is attributed to the same fault.
func (c *Core) watchGateway(now time.Duration, alone bool) {
	g := &c.gateway
	if g.id != 0 && g.unansweredSince != 0 && (alone && now >= g.unansweredSince+c.opt.Heartbeat/2 || c.wakeAt(now, g.unansweredSince+gatewayTimeout+c.opt.Tolerance)) {
		g.id = 0
	}
	along := g.unansweredSince == 0 && now >= g.probeAt-2*gatewayProbeSlack // a heartbeat has woken this node anyway
	if !along && !c.wakeAt(now, g.probeAt) {
		return
	}
	c.act(Action{Do: ProbeGateway})
	if !slices.ContainsFunc(c.peers, func(p *peer) bool { return p.connected() && p.unansweredSince == 0 }) {
		c.act(Action{Do: CheckLAN})
	}
	if g.probeAt = now + gatewayProbeInterval + gatewayProbeSlack; g.unansweredSince != 0 {
		g.probeAt = now + reprobeInterval
	} else {
		g.unansweredSince = now
	}
	c.wakeAt(now, g.probeAt)
}
