package lease

import "time"

// A holder that no client reaches leaves its lease to a node that can serve. The nodes usually arrange that by their records.
// While they do not hear each other, the voters arrange it: the Read of the waiting node is an offer, and while that lasts they
// grant nothing to a node that asks for relief. Both are a Request.Wait, which earlier versions ignore.

// offerLasts covers the loss of one Read.
const offerLasts = 2*slowestRenewal + slowestRenewal/2

// reliefRole is the part of a claim in that.
type reliefRole uint8

const (
	noRelief reliefRole = iota
	offersRelief
	needsRelief
)

func (w *Want) reliefRole() reliefRole {
	switch {
	case w.Disconnected:
		return needsRelief
	case w.Free && !w.Unreached:
		return offersRelief
	}
	return noRelief
}

// reliefWait returns the Request.Wait of a request.
func (c *Claim) reliefWait(k Kind) time.Duration {
	offers := c.relief == offersRelief && k == Read
	needs := c.relief == needsRelief && k != Read && !c.releasing
	if offers || needs {
		return offerLasts
	}
	return 0
}

// offer is a voter's note of the last node that was ready to take a service.
type offer struct {
	node  string
	until time.Duration
}

// isRelieved notes the offers of a Read, and reports whether another request gives way to one.
func (v *Voter) isRelieved(now time.Duration, from string, req *Request) bool {
	if req.Wait == 0 {
		return false
	}
	isForLease := req.Kind == Prepare || req.Kind == Write || req.Kind == Renew
	for i := range req.Entries {
		switch s := v.services[req.Entries[i].Service]; {
		case s == nil:
		case req.Kind == Read:
			s.offer = offer{node: from, until: now + min(req.Wait, offerLasts)}
		case isForLease && s.offer.node != from && now < s.offer.until:
			return true
		}
	}
	return false
}
