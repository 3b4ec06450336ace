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
	Pending // the first test is in progress, or a fault has only just begun or ended
	No
)

// Verdict is an answer with its reason.
type Verdict struct {
	Answer Answer
	Reason string
	// Flaps means that the path has failed repeatedly, the last time within a minute.
	Flaps bool
}

// And returns the verdict about a path that has both parts.
func (v Verdict) And(other Verdict) Verdict {
	flaps := v.Flaps || other.Flaps
	if other.Answer > v.Answer || v == (Verdict{}) {
		v = other
	}
	v.Flaps = flaps
	return v
}

// Hop is a next hop of a default route.
type Hop struct {
	Gateway   netip.Addr // invalid on a point-to-point link
	Interface string
	Carrier   bool
	// Sole means that it is the only next hop of a route that does not belong to a service.
	Sole     bool
	Responds Answer // Unknown: it is not probed
}

// Memory is what has worked on this host before, in one address family. Only its loss is a fault.
type Memory struct {
	Interface string     `json:"interface,omitempty"` // of the default route; empty: it has had none
	Responder netip.Addr `json:"responder,omitzero"`  // the gateway that has last responded
}

// Learn notes what works now. The route of a service rightly goes away with it, and so may one over a tunnel or PPP.
func (m *Memory) Learn(hops []Hop, mayBeOfService bool) {
	if len(hops) > 0 && hops[0].Gateway.IsValid() && !mayBeOfService {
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

const (
	// skew is how far apart two nodes can notice the same fault or repair.
	skew = 3 * time.Second
	// A path flaps after flapCount faults, each within flapWindow of the one before.
	flapCount  = 3
	flapWindow = time.Minute
	// maxPending, plus the tolerance, ends the doubt that a series of short faults keeps up. It exceeds that of one fault.
	maxPending = 4 * skew
)

// Filter keeps a fault that hits all nodes from moving anything. At its beginning and after its end the answer is Pending,
// with which a node neither yields nor displaces another one.
type Filter struct {
	failing      bool
	lasting      bool
	since, until time.Duration
	faults       int // that have lasted, in close succession
	lastFault    time.Duration
	pendingSince time.Duration
}

// Step filters the latest verdict.
func (f *Filter) Step(now, tolerance time.Duration, v Verdict) Verdict {
	if !f.failing {
		f.since = now
	}
	if now > f.lastFault+flapWindow {
		f.faults = 0
	}
	if f.lasting || now >= f.until {
		f.pendingSince = now
	}
	f.failing = v.Answer == No
	wasLasting := f.lasting
	f.lasting = f.failing && now >= f.since+skew+tolerance
	if f.failing {
		f.until = now + skew + time.Second
	}
	if f.lasting && !wasLasting {
		f.faults++
	}
	switch {
	case f.lasting:
		f.lastFault = now
	case !f.failing && now >= f.pendingSince+maxPending+tolerance: // it is better than a node that has no path at all
		f.faults = flapCount
		f.lastFault = now
	case now < f.until:
		v.Answer = Pending
	}
	v.Flaps = f.faults >= flapCount
	return v
}
