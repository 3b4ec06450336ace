package lease

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// lockout is a voter's state for a node that is being fenced. It is not persisted: a restarted voter takes no part in
// fencing during its quiet period, which outlasts every lockout that it had granted.
type lockout struct {
	owner     string        // the node that asked first, and is to run the agent
	until     time.Duration // the node's renewals and acquisitions are rejected until then
	isBar     bool          // until may be extended
	announced time.Duration // an operator is fencing the node until then
}

// noteRequest records that a node is in contact with this voter. Heartbeats are at most a fifth of a lease apart.
func (v *Voter) noteRequest(now time.Duration, from string) {
	if now >= v.lastRequest[from]+v.head.Longest/4 {
		v.reconnected[from] = now
	}
	v.lastRequest[from] = now
}

// lockedOut returns how long the voter still rejects the renewals and acquisitions of a node.
func (v *Voter) lockedOut(now time.Duration, node string) time.Duration {
	return max(v.lockouts[node].until-now, 0)
}

// fence handles the requests of a FenceOperation. The target is the node of the request's ballot.
func (v *Voter) fence(now time.Duration, from string, req *Request, resp *Response) {
	target := req.Ballot.Node
	maps.DeleteFunc(v.lockouts, func(_ string, l lockout) bool { return now >= max(l.until, l.announced) })
	_, senderIsTarget := v.lockouts[from]
	resp.Ballot = Ballot{}
	switch {
	case target == "" || target == from:
		resp.Verdict = Refused
	case req.Kind == Fenced:
		v.endReservations(target, req.Entries)
		resp.Verdict = Yes
	case senderIsTarget, now < v.quiet && req.Kind != ExtendBar:
		resp.Verdict = Wait
	case req.Kind == Bar || req.Kind == ExtendBar:
		v.bar(now, from, req, resp)
	case req.Kind == Announce:
		l := v.lockouts[target]
		l.announced = max(l.announced, now+req.Wait)
		v.lockouts[target] = l
		resp.Verdict = Yes
		resp.Entries, _, _ = v.reservations(now, target)
		if last, heard := v.lastRequest[target]; heard {
			resp.Ballot.Counter = 1 + uint64((now-last)/time.Millisecond)
		}
	default:
		v.lockOut(now, from, target, resp)
	}
}

// fenceAfter is how long a holder must have been silent before it is fenced. By then it has begun to stop its services,
// even if its clock is slow, so fencing ends no lease that would have survived.
func fenceAfter(length time.Duration) time.Duration { return ReservedFor(length) / 2 }

// isSilent reports whether a node has sent no request for fenceAfter. Only the time in which the requester was in contact
// counts: otherwise the voter or the whole network may have been down.
func (v *Voter) isSilent(now time.Duration, from, target string, length time.Duration) bool {
	return now >= max(v.lastRequest[target], v.reconnected[from])+fenceAfter(length)
}

// bar handles Bar and ExtendBar. Each new attempt needs silence, so a node that has returned can release its leases
// while the device keeps failing. A restarted voter has forgotten the lockout that it is asked to extend.
func (v *Voter) bar(now time.Duration, from string, req *Request, resp *Response) {
	target := req.Ballot.Node
	length := req.Wait
	for _, s := range v.services {
		if s.Record.Holder == target {
			length = max(length, s.Record.Length)
		}
	}
	l := v.lockouts[target]
	continues := req.Kind == ExtendBar && now < max(l.until, v.quiet)
	begins := v.isSilent(now, from, target, length) && now >= l.announced // an operator may power it on again at once
	if !continues && !begins {
		resp.Verdict = Wait
		return
	}
	if now >= l.until {
		l.owner = from
	}
	entries, end, _ := v.reservations(now, target)
	l.isBar = true
	l.until = max(l.until, end, now+min(req.Wait, minQuietLease))
	v.lockouts[target] = l
	resp.Verdict = Yes
	resp.Wait = l.until - now
	resp.Entries = entries
}

// knowsBar is the Ballot.Node of the response to a heartbeat with a Wait. It is no valid name of a node.
const knowsBar = "knows.bar"

// reportBar adds that, and in Ballot.Counter whether the sender is barred.
func (v *Voter) reportBar(now time.Duration, from string, req *Request, resp *Response) {
	if req.Claim != 0 || req.Wait == 0 {
		return
	}
	resp.Ballot = Ballot{Node: knowsBar}
	if v.lockouts[from].isBar && v.lockedOut(now, from) > 0 {
		resp.Ballot.Counter = 1
	}
}

// lockOut locks a silent node out if it has a reservation here.
func (v *Voter) lockOut(now time.Duration, from, target string, resp *Response) {
	entries, end, length := v.reservations(now, target)
	l := v.lockouts[target]
	if now >= l.until {
		if len(entries) == 0 || !v.isSilent(now, from, target, length) {
			resp.Verdict = Wait
			return
		}
		l.owner, l.until = from, end
		v.lockouts[target] = l
	}
	resp.Verdict, resp.Ballot.Node, resp.Wait, resp.Entries = Yes, l.owner, l.until-now, entries
}

// reservations returns the services that are reserved for a node, with the ballots of their records. It also returns
// when the last reservation ends, and the longest lease length.
func (v *Voter) reservations(now time.Duration, node string) (entries []Entry, end, length time.Duration) {
	for _, s := range v.services {
		if s.Record.Holder == node && s.until > now {
			entries = append(entries, Entry{Service: s.Service, Record: Record{Ballot: s.Record.Ballot}})
			end, length = max(end, s.until), max(length, s.Record.Length)
		}
	}
	slices.SortFunc(entries, func(a, b Entry) int { return strings.Compare(a.Service, b.Service) })
	return entries, end, length
}

// endReservations ends the leases that a node had before it was powered off. They are identified by ballot: after a
// reboot the node uses a higher one, whereas an epoch that only a minority had accepted can be issued again.
func (v *Voter) endReservations(node string, proven []Entry) {
	for _, e := range proven {
		if s := v.services[e.Service]; s != nil && s.Record.Holder == node && s.Record.Ballot.Compare(e.Record.Ballot) <= 0 {
			s.until = 0
		}
	}
}
