package storage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// This file is the source's side of a promotion: it stops the disk, and then either sets its replicas aside or runs it again.

const (
	// yieldTime bounds one step. The next tick begins another.
	yieldTime = 30 * time.Second
	// sameRequest is how soon after the disk's stop a request must be seen to count as its cause.
	sameRequest = 3 * time.Second

	// tentativeReason is followed by the tag of the request. All nodes read it from the stop, so it is a wire format.
	tentativeReason = "planned promotion "
)

// yieldStep is what a node does next for the follower.
type yieldStep int

const (
	yieldNothing yieldStep = iota
	yieldStop
	yieldStopTentatively
	yieldResume
	yieldSetAside
)

// yielding is what a node remembers about the requests of one follower. The loop owns it, except for isBusy.
type yielding struct {
	request uint64        // the last one that was carried out
	lapsed  string        // the tag of the last one that this node has let lapse
	ranTill time.Duration // sameRequest after the unit was last seen without a stop
	moved   *api.Intent   // the move that was in force then
	isBusy  atomic.Bool
}

func isStoppedByFollower(u *api.Unit) bool {
	return u.Stopped() && u.Intent.Author == api.FollowerAuthor
}

// stoppedFor returns the tag of the tentative request for which a unit is stopped, or "".
func stoppedFor(u *api.Unit) string {
	if !isStoppedByFollower(u) {
		return ""
	}
	if tag, is := strings.CutPrefix(u.Intent.Reason, tentativeReason); is {
		return tag
	}
	return ""
}

// next decides on a step. It never replaces or ends an operator's stop.
func (y *yielding) next(now time.Duration, u *api.Unit, s *server.State, r *mirror.Record) yieldStep {
	if !u.Stopped() {
		y.ranTill = now + sameRequest
		y.moved = u.Moved()
	}
	asked := &s.Promotion
	tag := stoppedFor(u)
	isRenewed := s.StopRequest != 0 && s.StopRequest != y.request
	y.request = s.StopRequest
	isSuperseded := asked.Supersede.IsDue(r)
	isFinal := isSuperseded || isRenewed && asked.Tag == ""
	mayRun := !u.Stopped() || tag != ""
	isByOlderNode := isStoppedByFollower(u) && now < y.ranTill
	isReplaceable := mayRun || isByOlderNode
	switch {
	case isFinal && mayRun:
		return yieldStop
	case isSuperseded:
		return yieldSetAside
	case r.Superseded:
	case isRenewed && isReplaceable && tag != asked.Tag:
		return yieldStopTentatively
	case tag == "" || s.StopRequest != 0:
	case slices.Contains(asked.Withdrawn, tag):
		return yieldResume
	case tag == asked.Tag && tag != y.lapsed && s.Serving != 0:
		// While the disk is served, the follower cannot have the final point. Later, silence may hide a promotion.
		y.lapsed = tag // only once, since the follower may still reach another node
		return yieldResume
	}
	return yieldNothing
}

// yieldToFollower carries out the follower's requests, and tells the mirror process when the unit has stopped.
func (st *Storage) yieldToFollower(s *api.Snapshot, name string) {
	u := unitOf(s, name)
	if u == nil {
		return
	}
	hasStopped := isStopped(s, name)
	st.client.SetStopped(st.id(name), hasStopped, stoppedFor(u))
	if st.stops[name] == nil {
		st.stops[name] = &yielding{}
	}
	y := st.stops[name]
	if y.isBusy.Load() {
		return
	}
	state := st.client.State(st.id(name))
	r := st.recordOf(name)
	step := y.next(st.host.SinceBoot(), u, &state, &r)
	mustWait := step == yieldSetAside && !hasStopped
	if step == yieldNothing || mustWait {
		return
	}
	moved := y.moved
	y.isBusy.Store(true)
	go func() {
		defer y.isBusy.Store(false)
		ctx, cancel := context.WithTimeout(context.Background(), yieldTime)
		defer cancel()
		var err error
		switch step {
		case yieldStop:
			err = st.stopUnit(ctx, u, "the follower of "+name+" is being promoted")
		case yieldStopTentatively:
			err = st.stopUnit(ctx, u, tentativeReason+state.Promotion.Tag)
		case yieldResume:
			err = st.resume(ctx, u, name, moved)
		default:
			err = st.supersede(ctx, name, state.Promotion.Supersede)
		}
		if err != nil && !errors.Is(err, lease.ErrHeld) {
			st.host.Log.Warn("a request of the follower has failed", "service", name, "err", err)
		}
	}()
}

func (st *Storage) stopUnit(ctx context.Context, u *api.Unit, reason string) error {
	_, err := st.execute(ctx, api.Command{Verb: api.Stop, Unit: u.Key(), Author: api.FollowerAuthor, Reason: reason})
	return err
}

// resume ends the follower's stop of a disk, and restores the move that the stop has replaced, if any.
func (st *Storage) resume(ctx context.Context, u *api.Unit, disk string, moved *api.Intent) error {
	if moved != nil && time.Now().Before(moved.Until) {
		move := api.Command{Verb: api.Move, Unit: u.Key(), Node: moved.Node, Until: moved.Until, Author: moved.Author, Reason: moved.Reason}
		if _, err := st.execute(ctx, move); err == nil {
			return nil
		}
	}
	run := api.Command{Verb: api.Run, Unit: u.Key(), Named: disk, Author: api.FollowerAuthor, Reason: "its promotion is void"}
	_, err := st.execute(ctx, run)
	return err
}

// supersede sets the replicas of a stopped disk aside.
func (st *Storage) supersede(ctx context.Context, name string, request *server.Supersession) error {
	isMade := false
	err := st.amend(ctx, name, func(v lease.Value) (string, error) {
		r, err := mirror.Parse(mirrorData(v))
		isMade = request.IsDue(&r) && r.Supersede(request.History, time.Now())
		return r.String(), err
	})
	if err == nil && isMade {
		st.host.Log.Warn("the follower's site has taken over; the replicas are set aside", "service", name)
		_, err = st.endRequest(ctx, name) // This may be the failback, to a site that was rebuilt.
	}
	return err
}

// unitOf returns the unit of a service, or nil.
func unitOf(s *api.Snapshot, name string) *api.Unit {
	svc, err := s.FindService(name)
	if err != nil {
		return nil
	}
	return s.Unit(svc.Unit())
}

// recordOf returns the voters' record as this node has last heard it. It is empty if there is none.
func (st *Storage) recordOf(name string) mirror.Record {
	data, _ := st.client.Record(st.id(name))
	r, _ := mirror.Parse(data) // the alarms report an invalid one
	return r
}
