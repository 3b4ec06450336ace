package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/restore"
	"srr/internal/transport"
)

// restoreSession is the source's side of one connection of a restore. It implements restore.Replica.
type restoreSession struct {
	conn     *transport.Conn
	replica  *Replica
	hello    mirror.Hello
	receiver restore.Receiver
}

// serveRestore serves a follower that wants to restore a point. keys are as in signedHello.Proofs.
func (p *process) serveRestore(ctx context.Context, conn *transport.Conn, keys []string) error {
	refuse := func(err error) error { return errors.Join(err, writeGreeting(conn, Welcome{Error: err.Error()})) }
	u, consent := p.consentingTo(keys[1:])
	if u == nil {
		return refuse(errNoConsent)
	}
	_ = conn.SetDeadline(time.Time{}) // The follower may read its history for long. TCP notices if it is gone.
	s := &restoreSession{conn: conn}
	s.receiver = restore.Receiver{Replica: s, Voters: consentVoters{ctx: ctx, unit: u, token: consent.Key}, Key: keys[0]}
	w, err := s.open(u, &consent)
	if err != nil {
		return refuse(err)
	}
	w.Source = p.source(u.service)
	u.log.Warn("a follower has connected to restore a point", "from", conn.RemoteAddr())
	if err := writeGreeting(conn, w); err != nil {
		return err
	}
	return s.serve()
}

var errHasRun = errors.New("the disk has run since the token was printed: stop it, and print a new one with srrctl mirror restore SERVICE")

// open has the replica's gate admit the connection.
func (s *restoreSession) open(u *unit, consent *Consent) (w Welcome, err error) {
	u.mu.Lock()
	node := u.node
	w.Service = u.desired.name()
	u.mu.Unlock()
	r, err := mirror.Parse(consent.Record)
	if err != nil {
		return w, err
	}
	s.replica, err = u.replicaFor(r.Mirror, node)
	if s.replica == nil {
		return w, cmp.Or(err, errors.New("its replica is not open yet, or the mirror was created again"))
	}
	s.hello = mirror.Hello{Mirror: r.Mirror, ID: r.Of(node).ID, Epoch: consent.Epoch, Number: uint64(clock.SinceBoot()), Size: r.Size}
	_, _ = rand.Read(s.hello.Key[:]) // it never fails
	_, err = s.replica.open(s.hello, func() { s.conn.Close() })
	if _, hasRun := errors.AsType[*mirror.SupersededError](err); hasRun {
		return w, errHasRun
	}
	if err != nil {
		return w, err
	}
	s.receiver.Record = r
	s.receiver.Attempt = mirror.Restore{Node: node, Attempt: s.hello.Number}
	offer, err := s.receiver.Offer()
	w.Shape = offer.Shape
	w.Restore = &RestoreOffer{Offer: offer, Bitmap: encodeBitmap(offer.Changed), Key: s.hello.Key, History: r.History + 1}
	return w, err
}

func (s *restoreSession) Head() mirror.Head { return s.replica.disk.Head() }

func (s *restoreSession) Bitmap() mirror.DirtyBitmap { return s.replica.disk.Bitmap() }

func (s *restoreSession) Do(op mirror.Op, data []byte) error {
	_, err := s.replica.do(s.hello, &op, data)
	return err
}

// serve answers calls until one fails, or the restore is complete.
func (s *restoreSession) serve() error {
	buffer := disk.Aligned(restore.MaxBatch)
	for {
		var call restoreCall
		if err := readGreeting(s.conn, &call); err != nil {
			return err
		}
		total, err := call.check(s.hello.Size)
		if err != nil {
			return err
		}
		data := buffer[:total]
		result, err := s.handle(&call, data)
		if err != nil {
			return errors.Join(err, writeGreeting(s.conn, restoreResult{Error: err.Error()}))
		}
		err = writeGreeting(s.conn, result)
		if err == nil && call.Verb == restoreRead {
			_, err = s.conn.Write(data)
		}
		if err != nil || call.Verb == restoreComplete {
			return err
		}
	}
}

// handle carries out a call. data has room for its ranges.
func (s *restoreSession) handle(call *restoreCall, data []byte) (result restoreResult, err error) {
	switch call.Verb {
	case restoreSums:
		result.Sums = make([][]byte, len(call.Ranges))
		return result, eachRange(call.Ranges, data, func(i int, _ []byte) error {
			r := call.Ranges[i]
			sums, _ := s.replica.do(s.hello, &mirror.Op{Kind: mirror.Compare, Off: r.Off, Length: r.Length}, nil) // none: unreadable
			for _, sum := range sums {
				result.Sums[i] = append(result.Sums[i], sum[:]...)
			}
			return nil
		})
	case restoreRead:
		return result, eachRange(call.Ranges, data, func(i int, part []byte) error {
			_, err := s.replica.disk.ReadAt(part, call.Ranges[i].Off)
			return err
		})
	case restoreBegin:
		return result, s.receiver.Begin()
	case restoreWrite:
		if _, err := io.ReadFull(s.conn, data); err != nil {
			return result, err
		}
		return result, eachRange(call.Ranges, data, func(i int, part []byte) error { return s.receiver.Write(part, call.Ranges[i].Off) })
	case restoreComplete:
		return result, s.receiver.Complete(mirror.Point{ID: call.Point.ID, Time: time.Now().Unix()}, call.Size)
	}
	return result, fmt.Errorf("a call %.20q: the follower has another version", call.Verb)
}

// restoreDepth is how many requests of a restore the device gets at once.
const restoreDepth = 16

// eachRange calls do concurrently for all ranges, each with its part of data.
func eachRange(ranges []mirror.Range, data []byte, do func(i int, part []byte) error) error {
	errs := make([]error, len(ranges))
	slots := make(chan struct{}, restoreDepth)
	var running sync.WaitGroup
	for i, r := range ranges {
		part := data[:r.Length]
		data = data[r.Length:]
		slots <- struct{}{}
		running.Go(func() {
			errs[i] = do(i, part)
			<-slots
		})
	}
	running.Wait()
	return cmp.Or(errs...)
}
