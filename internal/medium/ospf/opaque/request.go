package opaque

import (
	"fmt"
	"time"

	"srr/internal/medium"
)

// Kind is the type of a request to ospfd.
type Kind uint8

// The kinds of requests. RouterID is a barrier: its notification follows all that earlier requests caused.
const (
	RouterID Kind = iota
	RegisterType
	RegisterEvents
	SyncInterfaces
	SyncNeighbors
	SyncReachable
	SyncLSDB
	Originate
	Flush
)

// Request is a request to ospfd, which responds in order.
type Request struct {
	Kind    Kind
	LSA     Name   // of Originate and Flush; of RegisterType, the LSA type
	Payload []byte // of Originate
}

// Status is the result code of a response.
type Status uint8

// The result codes.
const (
	Done Status = iota
	// Refused: only this request has failed.
	Refused
	NoSuchLSA
	NoSuchInterface
	TypeInUse // the opaque type has another owner
	Failed    // the connection is lost, or ospfd has forgotten this client
)

// Response is ospfd's response to the oldest request in flight.
type Response struct {
	Verdict Status
	Err     error // why, unless Done
}

// pending is a request that ospfd has not answered.
type pending struct {
	Request
	at       time.Time
	record   *medium.Record // of Originate
	giveUpAt time.Time      // the end of lastChance; zero: that has not begun
}

// request queues a request for the next Output.
func (c *Core) request(r Request, record *medium.Record, now time.Time) {
	c.inFlight = append(c.inFlight, pending{Request: r, at: now, record: record})
	c.out = append(c.out, r)
}

// HandleResponse handles the response to the oldest request in flight.
func (c *Core) HandleResponse(now time.Time, a Response) {
	if len(c.inFlight) == 0 || c.err != nil {
		return
	}
	p := c.inFlight[0]
	c.inFlight = append(c.inFlight[:0], c.inFlight[1:]...)
	switch {
	case a.Verdict == Failed:
		c.err = a.Err
	case p.Kind == Originate && a.Verdict == NoSuchInterface && p.LSA.Type != OfLink:
		// Only a link-scope LSA has an interface. From FRR 10 on this error also means that an older connection with
		// the same opaque type has closed and has unregistered the type for this one.
		c.err = fmt.Errorf("ospfd no longer accepts opaque type %d: %w", c.o.OpaqueType, a.Err)
	case p.Kind == Originate:
		c.originated(p.record, p.LSA, a, now)
	case p.Kind == Flush:
		c.flushed(p.LSA, a, now)
	case p.Kind == RegisterType && a.Verdict == TypeInUse:
		c.err = refusal{fmt.Errorf("register opaque type %d for LSA type %d: it has another owner on this ospfd: "+
			"another srrd, or another program that uses the OSPF API: %w", c.o.OpaqueType, p.LSA.Type, a.Err)}
	case a.Verdict != Done:
		c.err = a.Err
	case p.Kind == RouterID:
		c.barrierRetryAt = now.Add(barrierRetry)
	}
}

// lastChance is the end of a request's timeout that begins only when this process sees the rest expire. The timeout
// therefore cannot run out during a stall of the whole host, in which ospfd could not reply.
func (c *Core) lastChance() time.Duration { return min(time.Second, c.o.Timeout/3) }

// overdue tells a frozen ospfd from a quiet one.
func (c *Core) overdue(now time.Time) error {
	if len(c.inFlight) == 0 || now.Before(c.replyDue()) {
		return nil
	}
	if p := &c.inFlight[0]; p.giveUpAt.IsZero() {
		p.giveUpAt = now.Add(c.lastChance())
		return nil
	}
	return fmt.Errorf("no reply from ospfd for %s", c.o.Timeout)
}

// replyDue returns when overdue must look at the oldest request again.
func (c *Core) replyDue() time.Time {
	p := &c.inFlight[0]
	if p.giveUpAt.IsZero() {
		return p.at.Add(c.o.Timeout - c.lastChance())
	}
	return p.giveUpAt
}
