package follower

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/mirror/server"
)

// A planned promotion has the source stop. Only the follower knows whether the promotion was then completed, so it
// either supersedes the source or withdraws the request.

const (
	// stopRenewal is how long a promotion lasts after srrctl has last wanted it. Then it is abandoned.
	stopRenewal = 3 * time.Second
	// maxStops limits Settings.Stops.
	maxStops = 16
	// withdrawals is how many successive responses must be free of a stop, which takes time to reach all nodes.
	withdrawals = 10
)

// stopRequest is the state of the present request to the source.
type stopRequest struct {
	id        string // as it is sent. It is never used again after the request was abandoned
	run       string // Request.ID of a planned promotion in progress; empty: there is none
	renewedAt time.Time
	progress  StopProgress
	withdrawn int // counts up to withdrawals

	supersede  *server.Supersession // to which the following belong
	needsPlain bool                 // a node of 1.1.0 has responded
	plainAfter time.Time            // see plainPause
}

// StopProgress is how far the source has complied.
type StopProgress struct {
	Reached bool   `json:"reached,omitempty"` // a node has taken the request
	Stopped bool   `json:"stopped,omitempty"`
	Problem string `json:"problem,omitempty"` // why no node has taken it, or has confirmed that the source is superseded
	// Final is the point that has every write of the source.
	Final string `json:"final,omitempty"`
}

// renewStop begins or continues a request to stop. It is stored first, so that it is also withdrawn after a crash.
func (p *process) renewStop(run string) error {
	p.command.Lock()
	defer p.command.Unlock()
	p.mu.Lock()
	isNew := p.stop.run != run
	p.stop.renewedAt = time.Now()
	p.mu.Unlock()
	if !isNew {
		return nil
	}
	id := rand.Text()
	err := p.update(func(s *Settings) {
		s.Stops = append([]string{server.StopTag(id)}, s.Stops[:min(len(s.Stops), maxStops-1)]...)
	})
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stop = stopRequest{id: id, run: run, renewedAt: time.Now()}
	return nil
}

// noteFinal takes the request that a point carries.
func (p *process) noteFinal(request, point string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.contact.pointAt = time.Now()
	p.stop.progress.Final = ""
	if request != "" && request == p.stop.id {
		p.stop.progress.Final = point
	}
}

// requestStops sends the present request to every node of the source. It does not wait for the previous one: while that
// waits for a node that hangs, it would lapse at the others.
func (p *process) requestStops(ctx context.Context) {
	var asking sync.WaitGroup
	defer asking.Wait()
	for clock.Pause(ctx, retryDelay) {
		if ask := p.nextRequest(); ask != nil {
			asking.Go(func() { ask(ctx) })
		}
	}
}

// nextRequest returns nil if there is nothing to ask. It abandons a promotion only while no command could complete that.
func (p *process) nextRequest() func(context.Context) {
	isIdle := p.command.TryLock()
	if isIdle {
		defer p.command.Unlock()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.settings
	isAbandoned := isIdle && p.stop.run != "" && time.Since(p.stop.renewedAt) >= stopRenewal
	isNew := s.MustStop && s.Supersede != p.stop.supersede
	if isAbandoned || isNew {
		p.stop = stopRequest{id: rand.Text(), supersede: s.Supersede}
	}
	id := p.stop.id
	switch {
	case !s.Source.IsComplete():
	case s.MustStop:
		return func(ctx context.Context) { p.supersede(ctx, &s) }
	case !s.Promoted.IsZero():
	case p.stop.run != "":
		return func(ctx context.Context) { p.requestStop(ctx, &s, id) }
	case isIdle && len(s.Stops) > 0:
		return func(ctx context.Context) { p.withdraw(ctx, &s, id) }
	}
	return nil
}

// requestStop notes each response as it arrives.
func (p *process) requestStop(ctx context.Context, s *Settings, id string) {
	isReached := false
	_, err := dialAny(ctx, s, server.FollowerHello{Stop: id, Tentative: true}, func(w *server.Welcome) bool {
		isReached = true
		p.noteStop(id, func(r *stopRequest) {
			r.progress.Reached = true
			r.progress.Problem = ""
			r.progress.Stopped = r.progress.Stopped || w.Stopped
		})
		return false
	})
	if !isReached {
		p.noteStop(id, func(r *stopRequest) { r.progress = StopProgress{Problem: err.Error(), Final: r.progress.Final} })
	}
}

// withdraw tells the source that the stored requests are abandoned, and forgets them when it has no stop for them.
func (p *process) withdraw(ctx context.Context, s *Settings, id string) {
	var isReached, isStopped, isOver bool
	_, _ = dialAny(ctx, s, server.FollowerHello{Withdraw: s.Stops}, func(w *server.Welcome) bool { // step reports errors
		isReached = true
		if w.Site != nil && slices.Contains(s.Stops, w.Site.StoppedFor) {
			isStopped = true
		}
		return false
	})
	p.noteStop(id, func(r *stopRequest) {
		r.withdrawn++
		if isStopped || !isReached {
			r.withdrawn = 0
		}
		isOver = r.withdrawn >= withdrawals
	})
	if !isOver {
		return
	}
	_ = p.update(func(now *Settings) { // the next round repeats it
		if slices.Equal(now.Stops, s.Stops) {
			now.Stops = nil
		}
	})
}

// noteStop changes the state of a request, unless another has replaced that.
func (p *process) noteStop(id string, change func(*stopRequest)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stop.id == id {
		change(&p.stop)
	}
}
