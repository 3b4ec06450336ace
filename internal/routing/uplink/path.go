package uplink

import (
	"slices"

	"srr/internal/medium"
)

// Path is all that a node knows about the way from the clients to one service. A fault needs no guess, and disqualifies the
// node. A failing gateway test is a doubt, which counts only in comparison with another node. The zero value has neither.
type Path struct {
	addresses, faulty, sessionless int

	lost    medium.AddressSet
	links   LinkSet
	session Answer
	gateway [2]medium.GatewayTest
	wasLost [2]bool

	carried, connected, unconfirmed, unanswered bool
}

// LinkSet has one bit for each interface or routing protocol of this node. Beyond MaxLinks, several share a bit.
type LinkSet uint64

// MaxLinks is the size of a LinkSet.
const MaxLinks = 64

// Address is the evidence about one address of a service.
type Address struct {
	Lost    bool    // its announcer has a fault
	Session Verdict // Yes only where FRR verifies the route
	Link    LinkSet // the cause, if either has failed
	// Carried means that its link or session is up, regardless of the medium.
	Carried   bool
	Connected bool // another routing daemon exports it
	// Unconfirmed and Unanswered are the link watch's Unconfirmed and Doubted.
	Unconfirmed, Unanswered bool
}

// Add includes the next address.
func (p *Path) Add(a Address) {
	p.lost.Include(p.addresses, a.Lost)
	p.addresses++
	lacksSession := a.Session.Answer == No
	if lacksSession {
		p.sessionless++
	}
	if a.Lost || lacksSession {
		p.faulty++
		p.links |= a.Link
	}
	p.session = max(p.session, a.Session.Answer)
	p.carried = p.carried || a.Carried && !lacksSession
	p.connected = p.connected || a.Connected
	p.unconfirmed = p.unconfirmed || a.Unconfirmed || a.Session.Flaps
	p.unanswered = p.unanswered || a.Unanswered
}

// AddGateway includes a test that concerns the service. The family is 0 for IPv4, and 1 for IPv6.
func (p *Path) AddGateway(family int, g Gateway) {
	// With policy routing, one link may have a route although another has none.
	switch was := &p.gateway[family]; {
	case g.Test == medium.GatewayUntested:
	case *was == medium.GatewayUntested || *was == medium.GatewayMissing:
		*was = g.Test
	case g.Test != medium.GatewayMissing:
		*was = max(*was, g.Test)
	}
	p.unconfirmed = p.unconfirmed || g.Flaps
	p.wasLost[family] = p.wasLost[family] || g.WasLost
}

// AddHint includes a test that says too little about the clients to move the service. It counts only for InDoubt.
func (p *Path) AddHint(g Gateway) { p.unanswered = p.unanswered || isUnanswered(g.Test) || g.WasLost }

func isUnanswered(t medium.GatewayTest) bool {
	return t == medium.GatewayPending || t == medium.GatewaySilent
}

// HasFault reports whether an address cannot be announced. Other nodes then rank higher, but the service runs here if there
// are none, since its other addresses may work.
func (p Path) HasFault() bool { return p.faulty > 0 }

// IsDisconnected reports whether every address has a fault.
func (p Path) IsDisconnected() bool { return p.HasFault() && p.faulty == p.addresses }

// LacksSession reports whether the routing session of an address is down.
func (p Path) LacksSession() bool { return p.sessionless > 0 }

// AwaitsSession reports whether the test of a session has no settled result.
func (p Path) AwaitsSession() bool { return p.session == Pending }

// Lost returns the addresses whose announcer has a fault.
func (p Path) Lost() medium.AddressSet { return p.lost }

// FaultyLinks returns the causes of HasFault.
func (p Path) FaultyLinks() LinkSet { return p.links }

// IsCarried reports whether the link or session of an address is up, regardless of the medium.
func (p Path) IsCarried() bool { return p.carried }

// IsVerified reports whether srrd would itself notice that a host route is filtered.
func (p Path) IsVerified() bool { return p.session == Yes }

// IsOnlyProbed reports whether nothing but the probes from the standbys would notice that.
func (p Path) IsOnlyProbed() bool { return p.connected && p.session == Unknown }

// Gateway returns the tests for IPv4 and IPv6.
func (p Path) Gateway() [2]medium.GatewayTest { return p.gateway }

// HasLostRoute reports whether a route that is missing has existed since srrd started.
func (p Path) HasLostRoute(family int) bool { return p.wasLost[family] }

// LacksRoute reports whether the host has no route in a family of the service.
func (p Path) LacksRoute() bool { return slices.Contains(p.gateway[:], medium.GatewayMissing) }

// AwaitsGateway reports whether the test of a gateway has no settled result.
func (p Path) AwaitsGateway() bool { return slices.Contains(p.gateway[:], medium.GatewayPending) }

// MayFailBack reports whether the path has been stable for long enough.
func (p Path) MayFailBack() bool { return !p.unconfirmed && !p.AwaitsGateway() }

// IsFailing reports whether the path has a fault, or a test of a session or a gateway has no positive result.
func (p Path) IsFailing() bool {
	return p.HasFault() || p.AwaitsSession() || isUnanswered(p.gateway[0]) || isUnanswered(p.gateway[1])
}

// InDoubt also counts a single unanswered probe. Both are for decisions in which no other node can be compared.
func (p Path) InDoubt() bool { return p.IsFailing() || p.unanswered }
