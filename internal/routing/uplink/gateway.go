package uplink

import (
	"fmt"
	"net/netip"
	"time"

	"srr/internal/medium"
)

// Hop is a next hop of the route that the kernel would use for a distant client.
type Hop struct {
	Gateway   netip.Addr // invalid on a point-to-point link
	Interface string
	Carrier   bool
	// Sole means that it is the only next hop of a route that does not belong to a service.
	Sole     bool
	Responds Answer // Unknown: it is not probed
}

// Gateway is the result of a Tester.
type Gateway struct {
	Test    medium.GatewayTest
	Reason  string
	Flaps   bool
	WasLost bool // with GatewayMissing: the route has existed since srrd started
}

// Tester filters the successive states of one route.
type Tester struct {
	filter   Filter
	hadRoute bool
}

// HasHadRoute reports whether the route has ever existed. t may be nil.
func (t *Tester) HasHadRoute() bool { return t != nil && t.hadRoute }

// Step fails the test only if none of the next hops works.
func (t *Tester) Step(now, tolerance time.Duration, hops []Hop) Gateway {
	t.hadRoute = t.hadRoute || len(hops) > 0
	v := Verdict{Answer: No, Reason: "this host has no default route"}
	for _, h := range hops {
		v = judgeHop(h)
		if v.Answer != No {
			break
		}
	}
	if t.hadRoute {
		v = t.filter.Step(now, tolerance, v)
	}
	g := Gateway{Reason: v.Reason, Flaps: v.Flaps && v.Answer != No}
	switch {
	case v.Answer == Yes:
		g.Test = medium.GatewayPasses
	case v.Answer == Pending:
		g.Test = medium.GatewayPending
	case len(hops) > 0:
		g.Test = medium.GatewaySilent
	default:
		g.Test = medium.GatewayMissing
		g.WasLost = t.hadRoute
	}
	return g
}

func judgeHop(h Hop) Verdict {
	gateway := fmt.Sprintf("the default gateway %s on %s", h.Gateway, h.Interface)
	switch {
	case !h.Carrier:
		return Verdict{Answer: No, Reason: h.Interface + ", which has the default route, has no carrier"}
	case h.Responds == Unknown:
		return Verdict{Answer: Yes, Reason: h.Interface + " has the default route and a carrier; its gateway is not probed"}
	case h.Responds == Yes:
		return Verdict{Answer: Yes, Reason: gateway + " responds"}
	}
	return Verdict{Answer: h.Responds, Reason: gateway + " does not respond"}
}
