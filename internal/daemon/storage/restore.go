package storage

import (
	"context"
	"fmt"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
	"srr/internal/service"
)

// consentValid is how long the token of a restore admits a connection.
const consentValid = time.Hour

// consentToRestore lets a follower overwrite the replica of this node once. It changes nothing yet.
func (st *Storage) consentToRestore(ctx context.Context, c *api.MirrorChange) (api.Reply, error) {
	self := st.host.Config().Name
	data, _ := st.client.Record(st.id(c.Service))
	r, err := mirror.Parse(data)
	if err != nil {
		return api.Reply{}, err
	}
	if r.HasGood() && !st.awaitStopped(ctx, c.Service) {
		return api.Reply{}, stillInUse(st.host.Snapshot(), st.host.Config().Service(c.Service).Unit(), c.Service)
	}
	token, err := st.newToken(ctx, c, &r)
	if err != nil {
		return api.Reply{}, err
	}
	consent := server.Consent{Key: token.Fingerprint(), Expires: time.Now().Add(consentValid).Unix()}
	err = st.amendStopped(ctx, c.Service, func(k lease.Value, r *mirror.Record) error {
		consent.Epoch = k.Epoch
		consent.Record = r.String()
		return r.MayRestore(self)
	})
	if err != nil {
		return api.Reply{}, err
	}
	st.client.SetConsent(st.id(c.Service), consent)
	token.IsForRestore = true
	token.Source.Nodes = slices.DeleteFunc(token.Source.Nodes, func(n server.SourceNode) bool { return n.Name != self })
	return api.Reply{
		Text:  fmt.Sprintf("a follower may replace the data of %s once. There, within an hour, run srrctl follow restore POINT, and enter this token:", c.Service),
		Token: token.String(),
	}, nil
}

// stillInUse refuses a restore. If a stop is in progress, srrctl waits for it: a database may need far more than a request.
func stillInUse(s *api.Snapshot, unit service.Unit, name string) *api.Refusal {
	u := s.Unit(unit)
	return &api.Refusal{
		Rule:      "in-use",
		Text:      name + " is not stopped, and a restore replaces its data",
		Advice:    "srrctl stop " + unit.Name + ", and try again when it has stopped",
		Transient: u != nil && u.Stopped(),
	}
}

// awaitStopped is isStopped, after a short wait for a stop that is in progress.
func (st *Storage) awaitStopped(ctx context.Context, name string) bool {
	unit := st.host.Config().Service(name).Unit()
	for end := time.Now().Add(loanTime); !isStopped(st.host.Snapshot(), name); {
		u := st.host.Snapshot().Unit(unit)
		if u == nil || !u.Stopped() || time.Now().After(end) || !clock.Pause(ctx, 100*time.Millisecond) {
			return false
		}
	}
	return true
}

// restoreStepTime is how long a step of a restore may wait for the voters.
const restoreStepTime = time.Minute

// advanceRestore makes the change of the record for which a restore waits. Steps run one at a time, so none overtakes another.
func (st *Storage) advanceRestore(name string) {
	if !st.restoring.CompareAndSwap(false, true) {
		return
	}
	step, isAwaited := st.client.AwaitedStep(st.id(name))
	if !isAwaited {
		st.restoring.Store(false)
		return
	}
	go func() {
		defer st.restoring.Store(false)
		ctx, cancel := context.WithTimeout(context.Background(), restoreStepTime)
		defer cancel()
		err := st.amendStopped(ctx, name, func(_ lease.Value, r *mirror.Record) error { return step.Make(r, time.Now()) })
		if err == nil && step.Completes() {
			st.awaitShown(ctx, name, (*mirror.Record).HasGood)
		}
		st.client.AnswerStep(st.id(name), step, err)
		switch {
		case err != nil:
			st.host.Log.Warn("the restore from the follower has failed", "service", name, "err", err)
		case step.Completes():
			st.host.Log.Warn("the disk is restored from the follower", "service", name)
		default:
			st.host.Log.Warn("a restore from the follower begins, and the replicas are set aside", "service", name)
		}
	}()
}
