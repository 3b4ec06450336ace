package opaque

import (
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

const (
	// suspectAfter is the delay after which a lost neighbor that is still reachable is suspected. A node failure is
	// usually known everywhere by then, and an earlier suspicion would only add two records to the failover traffic.
	suspectAfter = time.Second
	// suspectFor is when a suspicion expires: by then another router must still be adjacent to the suspect, or all
	// would have lost it (RouterDeadInterval, 40 s by default).
	suspectFor = time.Minute
)

// lostNeighbor is a router that was a neighbor on a link that is still up.
type lostNeighbor struct {
	at     time.Time
	ifAddr uint32
}

// suspects are the neighbors that this router has lost (by BFD or hellos), even if SPF still reaches them. They are a
// hint for operators and other nodes; no service is started or stopped because of it (docs/internals/decisions/ospf.md).
type suspects map[routerid.ID]lostNeighbor

// linkDown clears the suspects that were lost on a local interface that has gone down.
func (s suspects) linkDown(ifAddr uint32) {
	for id, l := range s {
		if l.ifAddr == ifAddr {
			delete(s, id)
		}
	}
}

// mark marks the suspects in routers and reports whether there are any. An unreachable router is cleared, so it is not
// suspected when it returns.
func (s suspects) mark(routers map[routerid.ID]medium.Reach, now time.Time) (any bool) {
	for id, l := range s {
		r, reached := routers[id]
		if !reached || now.Sub(l.at) >= suspectFor {
			delete(s, id)
		} else if now.Sub(l.at) >= suspectAfter {
			routers[id] = medium.Reach{State: medium.ReachSuspect, Source: r.Source + ", not the neighbor"}
			any = true
		}
	}
	return any
}

// deadline returns when the result of mark changes, zero for never.
func (s suspects) deadline(now time.Time) time.Time {
	var first time.Time
	for _, l := range s {
		if at := l.at.Add(suspectAfter); now.Before(at) {
			first = earlier(first, at)
		} else {
			first = earlier(first, l.at.Add(suspectFor))
		}
	}
	return first
}
