// Package uplink decides whether clients beyond the gateway can reach this node. It is pure: package lan reads the routes
// and probes the gateway (docs/decisions/paths.md).
package uplink

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// Answer says whether clients can reach this node. Only No counts against it.
type Answer uint8

// The answers.
const (
	Unknown Answer = iota
	Yes
	Pending // the first test since the start of srrd is in progress
	No
)

// Verdict is an answer with its reason.
type Verdict struct {
	Answer Answer
	Reason string
	// Lasting is set with No once the other nodes have had the time to notice the same fault. Only then does a holder yield.
	Lasting bool
}

// And returns the verdict about a path that has both parts.
func (v Verdict) And(other Verdict) Verdict {
	lastsLonger := other.Lasting && !v.Lasting
	if other.Answer > v.Answer || lastsLonger {
		return other
	}
	return v
}

// Hop is a next hop of a default route.
type Hop struct {
	Gateway   netip.Addr // invalid on a point-to-point link
	Interface string
	Carrier   bool
	Responds  Answer // Unknown: it is not probed
}

// Memory is what has worked on this host before, in one address family. Only its loss is a fault.
type Memory struct {
	Interface string     `json:"interface,omitempty"` // of the default route; empty: it has had none
	Responder netip.Addr `json:"responder,omitzero"`  // the gateway that has last responded
}

// Learn notes what works now. While services run, the route may be theirs, and rightly go away with them.
func (m *Memory) Learn(hops []Hop, servicesRun bool) {
	if len(hops) > 0 && !servicesRun {
		m.Interface = hops[0].Interface
	}
	if at := slices.IndexFunc(hops, func(h Hop) bool { return h.Responds == Yes }); at >= 0 {
		m.Responder = hops[at].Gateway
	}
}

// Judge returns No only if none of the next hops works.
func (m *Memory) Judge(hops []Hop) Verdict {
	if len(hops) == 0 && m.Interface != "" {
		return Verdict{Answer: No, Reason: "this host has lost its default route"}
	}
	v := Verdict{Reason: "this host has no default route"}
	for _, h := range hops {
		v = m.judgeHop(h)
		if v.Answer != No {
			break
		}
	}
	return v
}

func (m *Memory) judgeHop(h Hop) Verdict {
	gateway := fmt.Sprintf("the default gateway %s on %s", h.Gateway, h.Interface)
	switch {
	case !h.Carrier:
		return Verdict{Answer: No, Reason: h.Interface + ", which has the default route, has no carrier"}
	case h.Responds == Unknown:
		return Verdict{Reason: h.Interface + " has the default route and a carrier; its gateway is not probed"}
	case h.Responds == Yes:
		return Verdict{Answer: Yes, Reason: gateway + " responds"}
	case h.Gateway != m.Responder:
		return Verdict{Reason: gateway + " has never responded"}
	}
	return Verdict{Answer: h.Responds, Reason: gateway + " does not respond"}
}

// skew is how far apart two nodes can notice the same fault or repair.
const skew = 3 * time.Second

// Filter keeps a fault that hits all nodes from moving anything. A standby is out from the first No until a moment after
// the repair, and a holder only while the fault is lasting.
type Filter struct {
	failing      bool
	since, until time.Duration
	reason       string
}

// Step filters the latest verdict.
func (f *Filter) Step(now, tolerance time.Duration, v Verdict) Verdict {
	if v.Answer != No {
		f.failing = false
		if now < f.until {
			return Verdict{Answer: No, Reason: f.reason}
		}
		return v
	}
	if !f.failing {
		f.failing = true
		f.since = now
	}
	f.reason = v.Reason
	f.until = now + skew + time.Second
	v.Lasting = now >= f.since+skew+tolerance
	return v
}
