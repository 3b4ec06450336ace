package follower

import (
	"context"
	"errors"
	"time"

	"srr/internal/mirror/server"
)

// BeginSuperseding makes the process ask the source to set its replicas aside, until that confirms it, which clears
// MustStop. It does nothing for a follower without a source.
func (s *Settings) BeginSuperseding() {
	if !s.Source.IsComplete() {
		return
	}
	s.MustStop = true
	s.Supersede = server.NewSupersession(s.keys()[0], s.SourceHistory)
	s.Stops = nil
}

// EndSuperseding ends the request. A source that has complied stays superseded.
func (s *Settings) EndSuperseding() {
	s.MustStop = false
	s.Supersede = nil
}

// verdict sums up the responses to one request to supersede.
type verdict struct {
	isConfirmed bool
	isOvertaken bool // the source has a later history
	hasCapable  bool // a node that can set the replicas aside has responded
	hasOlder    bool // one that can only stop has
	isStopped   bool // such a node has proof of the stop
}

// add takes a response. Without a request, the promotion is that of 1.1.0, which asks all nodes for a plain stop.
func (v *verdict) add(request *server.Supersession, w *server.Welcome) {
	if request == nil || w.Site == nil {
		v.hasOlder = true
		v.isStopped = v.isStopped || w.Stopped
		return
	}
	v.hasCapable = true
	v.isConfirmed = v.isConfirmed || w.Site.Yielded
	v.isOvertaken = v.isOvertaken || w.Site.History > request.History
}

// Results of a request to supersede that has arrived.
var (
	ErrNotYielded = errors.New("it has the request, and has not stopped yet; srrctl status there says why")
	ErrOvertaken  = errors.New("an operator has accepted or restored the disk there, so the request does not stop it")
)

// problem returns nil if the source has done all that it can. unreached is the error if no node has responded.
func (v *verdict) problem(unreached error) error {
	switch {
	case v.isConfirmed, v.isStopped && !v.hasCapable:
		return nil
	case v.isOvertaken:
		return ErrOvertaken
	case v.hasCapable || v.hasOlder:
		return ErrNotYielded
	}
	return unreached
}

// AskToYield sends a request to supersede without the follower's key. It returns nil if the source confirms it.
func AskToYield(ctx context.Context, source *server.Source, request *server.Supersession) error {
	var v verdict
	conn, err := dialAny(ctx, &Settings{Source: source}, server.FollowerHello{Supersede: request}, func(w *server.Welcome) bool {
		v.add(request, w)
		return v.isConfirmed
	})
	if err == nil {
		conn.Close()
	}
	return v.problem(err)
}

// plainPause is how long a node of 1.1.0 is not asked again after it has confirmed a stop. It holds the lease for as long
// as it is asked, and an upgraded node needs the lease to set the replicas aside.
const plainPause = 30 * time.Second

// supersede asks the source once. Nodes of 1.1.0 get a plain stop.
func (p *process) supersede(ctx context.Context, s *Settings) {
	hello := server.FollowerHello{Supersede: s.Supersede}
	p.mu.Lock()
	if p.stop.needsPlain && time.Now().After(p.stop.plainAfter) {
		hello.Stop = "forced"
	}
	id := p.stop.id
	p.mu.Unlock()
	var v verdict
	conn, err := dialAny(ctx, s, hello, func(w *server.Welcome) bool {
		p.noteWelcome(w)
		v.add(s.Supersede, w)
		p.noteStop(id, func(r *stopRequest) {
			r.needsPlain = r.needsPlain || v.hasOlder
			if v.isStopped || v.isOvertaken {
				r.plainAfter = time.Now().Add(plainPause)
			}
		})
		return v.isConfirmed
	})
	if err == nil {
		conn.Close()
	}
	if err := v.problem(err); err != nil {
		p.noteStop(id, func(r *stopRequest) {
			r.progress.Reached = errors.Is(err, ErrNotYielded)
			r.progress.Problem = err.Error()
		})
		return
	}
	p.log.Info("the former source has stopped the service", "superseded", v.isConfirmed)
	p.setProblem(p.update(func(now *Settings) {
		if now.Supersede == s.Supersede { // It may be a later request by now.
			now.MustStop = false
		}
	}))
}
