package peers

import (
	"time"

	"srr/internal/routerid"
)

const (
	// askEvery is how often the gateway is asked while nothing is wrong.
	askEvery = time.Second
	// askSlack is how much sooner or later that may be. Waking up for it costs more than asking, and the
	// question wakes all other nodes of the LAN, too.
	askSlack = askEvery / 8
	// gatewayPatience is how long it may leave that unanswered: a router has better things to do.
	gatewayPatience = 3 * time.Second
)

// Carrier stands for the link of a host that has no gateway, or for one without an IPv4 address.
const Carrier = routerid.ID(1)

// gateway tells a node that has lost all peers whether it is they who are gone.
type gateway struct {
	id      routerid.ID   // 0: it does not answer
	doubted time.Duration // when it was first asked in vain; 0: it was not
	askAt   time.Duration
}

// GatewayAnswered: it has.
func (c *Core) GatewayAnswered(id routerid.ID) { c.gateway.id, c.gateway.doubted = id, 0 }

// watchGateway asks it. Alone: the last peer was lost just now. It was asked together with that one, and
// what it has not answered by now is taken for the same loss.
func (c *Core) watchGateway(now time.Duration, alone bool) {
	g := &c.gateway
	if g.id != 0 && g.doubted != 0 && (alone && now >= g.doubted+c.opt.Heartbeat/2 || c.wakeAt(now, g.doubted+gatewayPatience)) {
		g.id = 0
	}
	along := g.doubted == 0 && now >= g.askAt-2*askSlack // a heartbeat has woken this node anyway
	if !along && !c.wakeAt(now, g.askAt) {
		return
	}
	c.act(Action{Do: AskGateway})
	if g.askAt = now + askEvery + askSlack; g.doubted != 0 {
		g.askAt = now + lookEvery
	} else {
		g.doubted = now
	}
	c.wakeAt(now, g.askAt)
}
