package ospf

import (
	"context"
	"time"

	"srr/internal/base/clock"
	"srr/internal/frr/ospfapi"
	"srr/internal/medium"
	"srr/internal/medium/ospf/opaque"
)

// queueSize bounds the notifications between the connection's reader and the
// session; beyond it the reader waits, and ospfd buffers.
const queueSize = 4096

// maxInFlight exceeds the core's request window.
const maxInFlight = 64

// session is one connection to ospfd.
type session struct {
	m    *Medium
	sink func(medium.Event)

	api        *ospfapi.Client
	responses  chan error // in request order; has capacity for all
	notes      chan ospfapi.Notification
	barrierSeq uint32 // sequence number of the last RouterIDRequest
}

func newSession(m *Medium, sink func(medium.Event)) *session {
	return &session{
		m: m, sink: sink,
		notes: make(chan ospfapi.Notification, queueSize), responses: make(chan error, maxInFlight),
	}
}

// run connects and stays until the connection is lost or ctx ends. The error is
// never nil.
func (s *session) run(ctx context.Context) error {
	s.m.core.Sign(s.m.signing.Load())
	if err := s.m.core.Open(time.Now()); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	api, err := ospfapi.Dial(ctx, s.m.o.api(), func(n ospfapi.Notification) {
		select {
		case s.notes <- n:
		case <-ctx.Done():
		}
	})
	if err != nil {
		return err
	}
	s.api = api
	err = s.loop(ctx)
	if ctx.Err() == nil {
		api.Abort()
	} else {
		api.Close()
	}
	cancel()
	<-api.Done()
	return err
}

// loop handles inputs until the connection ends.
func (s *session) loop(ctx context.Context) error {
	s.m.accept(time.Now())
	timer := time.NewTimer(0)
	defer timer.Stop()
	ping := clock.Next(s.m.o.Ping)
	for {
		if err := s.step(); err != nil {
			return err
		}
		now := time.Now()
		timer.Reset(s.m.core.Deadline(now).Sub(now))
		select {
		case n := <-s.notes:
			s.handle(n)
		case err := <-s.responses:
			s.m.core.HandleResponse(time.Now(), responseOf(err))
		case <-s.m.changed:
			s.m.accept(time.Now())
		case <-timer.C:
		case <-ping:
			ping = clock.Next(s.m.o.Ping)
			s.m.core.Ping(time.Now())
		case <-s.api.Done():
			return s.api.Err()
		case <-ctx.Done():
			return ctx.Err()
		}
		s.drain()
	}
}

// maxDrain bounds the inputs handled between two steps of the core.
const maxDrain = 256

// drain handles the queued inputs, so that snapshots are reported once per batch and newly urgent records overtake
// older ones.
func (s *session) drain() {
	for range maxDrain {
		select {
		case n := <-s.notes:
			s.handle(n)
		case err := <-s.responses:
			s.m.core.HandleResponse(time.Now(), responseOf(err))
		case <-s.m.changed:
			s.m.accept(time.Now())
		default:
			return
		}
	}
}

func (s *session) handle(n ospfapi.Notification) {
	if bad, is := n.(ospfapi.Malformed); is {
		s.m.o.Log.Warn("ospfd sent an unreadable message", "err", bad.Err)
		return
	}
	if told := notificationOf(n, s.barrierSeq); told != nil {
		s.m.core.HandleNotification(time.Now(), told)
	}
}

// step runs the core and sends its requests to ospfd.
func (s *session) step() error {
	s.m.core.Sign(s.m.signing.Load())
	o, err := s.m.core.Step(time.Now())
	s.m.deliver(o, s.sink)
	if err != nil {
		return err
	}
	for i := range o.Requests {
		if err := s.post(&o.Requests[i]); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) post(r *opaque.Request) error {
	if r.Kind == opaque.RouterID {
		if err := s.beforePing(); err != nil {
			return err
		}
	}
	request, err := s.m.o.requestOf(r)
	if err != nil {
		return err
	}
	seq, err := s.api.Post(request, func(err error) { s.responses <- err })
	if r.Kind == opaque.RouterID {
		s.barrierSeq = seq
	}
	return err
}

// beforePing: asking an ospfd without an OSPF instance would crash it.
func (s *session) beforePing() error {
	if o := s.m.o.api(); !o.ServerReady() {
		return ospfapi.ErrNoInstance
	}
	return nil
}
