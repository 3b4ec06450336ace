// Package opaque decides how records become opaque LSAs (RFC 5250) and opaque
// LSAs records, at one router whose ospfd floods them.
//
// Every version of a record takes a fresh opaque ID: an LSA that is updated in
// place waits up to 5 s in ospfd, and a restarted ospfd brings old payloads back
// under the IDs that they had. The new LSA is originated first, then the old one
// is flushed. docs/internals/protocol.md describes what is on the wire.
//
// It is pure: ospfd's notifications and responses go in (HandleNotification, HandleResponse), requests and events come
// out (Step), and the time is an argument. medium/ospf connects it to FRR, sim/host to a simulated network.
package opaque

import (
	"errors"
	"fmt"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// Options of New. All are required but AllowLink and LinkAddrs.
type Options struct {
	RouterID   routerid.ID // from the configuration; ospfd must agree
	OpaqueType uint8       // of the records
	// AllowLink permits scope link, LSA type 9: FRR 8.4.4 crashes when an
	// interface goes down that such an LSA belongs to.
	AllowLink bool
	LinkAddrs func(link string) ([]uint32, error) // the IPv4 addresses of an interface
	// Timeout of each request. A frozen ospfd is noticed this long after the next Ping.
	Timeout time.Duration
	// Audit is the interval of full resyncs. It must be well below the minute for which ospfd lists flushed LSAs, or a
	// deletion that was not notified is never found.
	Audit time.Duration
	Codec Codec
	Place func() uint16 // returns the random first opaque ID of an incarnation
}

// Codec turns records into LSA payloads, without signatures, and back.
type Codec interface {
	Encode(*medium.Record) ([]byte, error)
	// Decode returns a record that must not be modified.
	Decode(author routerid.ID, payload []byte) (*medium.Record, error)
}

// Cluster is the Codec of the records of one cluster.
type Cluster string

// Encode implements Codec.
func (c Cluster) Encode(r *medium.Record) ([]byte, error) { return medium.Encode(string(c), *r) }

// Decode implements Codec.
func (c Cluster) Decode(author routerid.ID, payload []byte) (*medium.Record, error) {
	r, err := medium.Decode(string(c), author, payload)
	return &r, err
}

// Core is the medium of one router. The caller owns it.
type Core struct {
	o       Options
	db      *database
	signing *Signatures
	wanted  []medium.Record
	floor   uint64 // records of incarnations up to this one are not flooded any more

	areaTypes AreaTypes

	session
	down bool   // Down was reported
	last string // the last error

	out    []Request
	events []medium.Event
	lines  []Line
}

// Line is a log line: a warning if Err is set, otherwise informational.
type Line struct {
	Message string
	Err     error
}

// Output is the result of a Step.
type Output struct {
	Requests []Request // to be sent in this order
	Events   []medium.Event
	Lines    []Line
}

// New returns a medium without a connection.
func New(o Options, s *Signatures) *Core {
	return &Core{o: o, db: newDatabase(o.Codec, newTrust()), signing: s}
}

// Set replaces the records that are to be flooded, and keeps them. Those of an incarnation that
// was flooded before the last Down, or that is not higher than Up.OwnHighest,
// are not.
func (c *Core) Set(now time.Time, records []medium.Record) {
	c.wanted = records
	if c.up {
		c.accept(now)
	}
}

// Open begins a connection: the next Step starts a full sync. An error means that the caller must not connect.
func (c *Core) Open(now time.Time) error {
	c.session = newSession(c.o)
	c.out = nil
	if err := c.checkOwnCertificate(); err != nil {
		return err
	}
	c.emit(c.db.reset(now, c.signing)...)
	return nil
}

// Step performs the due work. An error ends the connection; the output is valid nevertheless.
func (c *Core) Step(now time.Time) (Output, error) {
	err := c.err
	if err == nil && !c.up {
		err = c.opening(now)
	}
	if err == nil && c.up {
		err = c.step(now)
	}
	o := Output{c.out, c.events, c.lines}
	c.out, c.events, c.lines = nil, nil, nil
	return o, err
}

// Lost handles the loss of a connection, or a failure to connect.
func (c *Core) Lost(err error) Output {
	c.forget(c.flooded)
	if !c.down || c.up {
		c.emit(medium.Down{Err: err})
	}
	if err.Error() != c.last || c.up {
		c.log("OSPF medium is down", err)
		if r := (refusal{}); errors.As(err, &r) {
			c.emit(medium.Refused{Err: err})
		}
	}
	c.down, c.last, c.up = true, err.Error(), false
	o := Output{nil, c.events, c.lines}
	c.out, c.events, c.lines = nil, nil, nil
	return o
}

// refusal is an error that persists until an operator intervenes.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// forget stops the flooding of all incarnations up to the given one.
func (c *Core) forget(incarnation uint64) { c.floor = max(c.floor, incarnation) }

func (c *Core) emit(events ...medium.Event) {
	for _, e := range events {
		if !ofCertificate(e) {
			c.events = append(c.events, e)
		}
	}
}

func (c *Core) logPurged(k Name) {
	c.log("a record of this node was purged, sending it again", fmt.Errorf("%s", k))
}

func (c *Core) log(message string, err error) { c.lines = append(c.lines, Line{message, err}) }
