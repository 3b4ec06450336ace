package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/mirror/follower"
)

// This file is the second site's side: it has the alarms about the follower of this host, and after a promotion it asks
// the former source to yield.

const (
	sourcePollEvery = 4 * time.Second
	// sourceTime bounds a request to the former source, and localTime one to the local follower or to the voters.
	sourceTime = 10 * time.Second
	localTime  = 5 * time.Second
	// sourceGrace is how long a condition lasts before its alarm: a restart or a planned promotion raises none.
	sourceGrace = 12 * time.Second
)

// sourceFinding is the result of one poll. Its zero value means that nothing is wrong.
type sourceFinding struct {
	code         alarm.Code
	text, advice string
	isUrgent     bool // it gets no grace
}

// sourceWatch paces the polls about one disk. The loop owns it.
type sourceWatch struct {
	sourceFinding
	since, due time.Duration
	isOpen     bool
}

// localFollower is the follower of this host that has the device of a disk. Its zero value means that there is none.
type localFollower struct {
	home follower.Home
	follower.Settings
}

// findFollower prefers one that still follows. Besides the default directory, it searches the one beside paths.state.
func (st *Storage) findFollower(service string) (found localFollower) {
	c := st.host.Config()
	disk := c.Service(service)
	if disk == nil {
		return found
	}
	for _, dir := range slices.Compact([]string{follower.DefaultDir, c.Paths.State + "-follow"}) {
		names, _ := follower.Names(dir) // srrctl follow status reports what is unreadable
		for _, name := range names {
			home := follower.Home{Dir: dir, Name: name}
			s, err := home.Load()
			if err != nil || !isSameDevice(s.Device, disk.Agent.Mirror.Device) {
				continue
			}
			if s.Promoted.IsZero() {
				return localFollower{home: home, Settings: s}
			}
			if s.Promoted.After(found.Promoted) {
				found = localFollower{home: home, Settings: s}
			}
		}
	}
	return found
}

func isSameDevice(a, b string) bool {
	if a == b {
		return true
	}
	first, _ := os.Stat(a) // nil is no file's equal
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

func (f *localFollower) send(ctx context.Context, verb follower.Verb) (follower.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, localTime)
	defer cancel()
	return f.home.Send(ctx, follower.Request{Verb: verb})
}

// examine returns the alarm about the follower itself.
func (f *localFollower) examine(ctx context.Context, self string) sourceFinding {
	advice := "on " + self + ": srrctl follow status"
	if f.MustStop {
		return sourceFinding{code: alarm.SourceUnconfirmed, text: unconfirmedText(f.Source.Cluster), advice: advice, isUrgent: !f.Planned}
	}
	if !f.Source.IsComplete() || !f.Promoted.IsZero() {
		return sourceFinding{}
	}
	text := "the follower on " + self
	switch s, err := f.send(ctx, follower.VerbStatus); {
	case err != nil:
		text += " does not run or respond"
	case s.Late:
		text += " has no current point of " + f.Source.Cluster
	default:
		return sourceFinding{}
	}
	return sourceFinding{code: alarm.FollowerBehind, text: text, advice: advice}
}

func unconfirmedText(cluster string) string {
	return "the former source " + cluster + " may still run the disk, and has not confirmed that it is superseded"
}

// watchSource raises the alarm of the last poll, and begins the next. It is called in the loop.
func (st *Storage) watchSource(service string) {
	w := &st.polledOf(service).source
	now := st.host.SinceBoot()
	isLasting := w.code != "" && now-w.since >= sourceGrace
	if isLasting || w.isUrgent {
		st.raise(w.code, service, w.text, w.advice)
	}
	if w.isOpen || now < w.due || !st.quorum.Enabled() {
		return
	}
	w.isOpen = true
	w.due = now + sourcePollEvery
	previous := w.sourceFinding
	go func() {
		found := st.pollSource(context.Background(), service, previous)
		st.host.Do(func() {
			if found.code != w.code {
				w.since = now
			}
			w.sourceFinding = found
			w.isOpen = false
		})
	}()
}

// pollSource asks the former source only after a majority has shown that the request is still open.
func (st *Storage) pollSource(ctx context.Context, service string, previous sourceFinding) sourceFinding {
	local := st.findFollower(service)
	q, err := st.shareRequest(ctx, service, &local, nil)
	if err != nil && previous.code == alarm.SourceUnconfirmed {
		return previous
	}
	if !q.isOpen() {
		return local.examine(ctx, st.host.Config().Name)
	}
	found := sourceFinding{code: alarm.SourceUnconfirmed, text: unconfirmedText(q.Source.Cluster), isUrgent: !q.Planned}
	if previous.code != found.code { // The alarm must not wait for a site that is silent.
		return found
	}
	asking, cancel := context.WithTimeout(ctx, sourceTime)
	defer cancel()
	why := "none of its nodes responds and admits the request"
	switch err := follower.AskToYield(asking, q.Source, q.Request); {
	case err == nil:
		isSame := func(now sourceRequest) bool { return now.is(q.Request) }
		_, _ = st.shareRequest(ctx, service, &local, isSame) // the next poll repeats it
		return sourceFinding{}
	case errors.Is(err, follower.ErrNotYielded), errors.Is(err, follower.ErrOvertaken):
		why = err.Error()
	}
	found.text += ": " + why
	return found
}

// shareRequest makes the voters and the local follower agree on the request. isOver may be nil.
func (st *Storage) shareRequest(ctx context.Context, service string, local *localFollower, isOver func(sourceRequest) bool) (sourceRequest, error) {
	ctx, cancel := context.WithTimeout(ctx, localTime+st.host.Config().Tolerance)
	defer cancel()
	q, err := st.changeSourceRequest(ctx, service, func(q sourceRequest) sourceRequest {
		q = q.with(&local.Settings)
		if isOver != nil && isOver(q) {
			return q.ended()
		}
		return q
	})
	if local.MustStop && q.is(local.Supersede) && !q.isOpen() {
		_, _ = local.send(ctx, follower.VerbEndRequest) // the next poll repeats it
		local.MustStop = false
	}
	return q, err
}

// adoptRequest stores the request of a promoted follower before the disk starts here, since its host may fail at once.
func (st *Storage) adoptRequest(ctx context.Context, service string) {
	local := st.findFollower(service)
	if !local.MustStop {
		return
	}
	if _, err := st.shareRequest(ctx, service, &local, nil); err != nil {
		st.host.Log.Warn("only this host asks the former source to yield so far", "service", service, "err", err)
	}
}

// endRequest ends the cluster's request, because the former source is lost or this site no longer runs the disk.
func (st *Storage) endRequest(ctx context.Context, service string) (localFollower, error) {
	local := st.findFollower(service)
	if _, err := st.shareRequest(ctx, service, &local, func(sourceRequest) bool { return true }); err != nil {
		return local, fmt.Errorf("end the request to the former source: %w", err)
	}
	return local, nil
}

// forgetSource carries out the operation forget-source.
func (st *Storage) forgetSource(ctx context.Context, service string) (api.Reply, error) {
	local, err := st.endRequest(ctx, service)
	if err != nil {
		return api.Reply{}, err
	}
	if local.MustStop { // a take-over, or a promotion by 1.1.0
		if _, err := local.send(ctx, follower.VerbEndRequest); err != nil {
			return api.Reply{}, err
		}
	}
	return api.Reply{Text: "this cluster no longer asks a former source of " + service + " to stop; if that site returns, stop it yourself"}, nil
}
