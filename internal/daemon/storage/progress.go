package storage

import (
	"context"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
	"srr/internal/status"
)

// Only the primary knows the progress of a resync or a verification. The other nodes poll its mirror process, but only
// while there is progress to show.

const (
	pollEvery = 2 * time.Second
	// progressValid is how long an answer is shown, and how long a poll waits for one.
	progressValid = 5 * time.Second
)

// polled is the progress of a mirror whose primary is another node, and what is known of its follower. The loop owns it.
type polled struct {
	progress *server.Progress // nil: none is known
	from     string
	at       time.Duration // when it was requested
	began    time.Duration // the last poll
	open     bool

	follower           status.FollowerWatch
	followingNode      string // see findFollowingNode
	feedPoll, sitePoll restingPoll
	source             sourceWatch
	findingsOf         int64 // Verify.Began at the last event of noteFollowerFindings
}

// current returns the last answer, unless it is too old.
func (p *polled) current(now time.Duration) *server.Progress {
	if p == nil || now-p.at > progressValid {
		return nil
	}
	return p.progress
}

// store keeps a response, unless that to a later request has already arrived.
func (p *polled) store(at time.Duration, from string, progress *server.Progress) {
	if at >= p.at {
		p.progress, p.from, p.at = progress, from, at
	}
}

// wanted reports whether the primary knows more than the record. The last answer may be ahead of this node's record.
func (p *polled) wanted(now time.Duration, r *mirror.Record) bool {
	if last := p.current(now); last != nil && last.Verify.Began != r.Verify.Began {
		return true
	}
	return r.Verify.Running() || r.Verify.Differing > 0 || slices.ContainsFunc(r.Copies, outdatedReplica)
}

func (st *Storage) polledOf(service string) *polled {
	if st.polled[service] == nil {
		st.polled[service] = &polled{}
	}
	return st.polled[service]
}

// followProgress keeps the figures of a mirror current in the snapshots. It is called once a second.
func (st *Storage) followProgress(service string, s *server.State, r *mirror.Record) {
	now, p := st.host.SinceBoot(), st.polledOf(service)
	if s.Verify.Running() || slices.ContainsFunc(s.Copies, func(c mirror.ReplicaState) bool { return c.Joining }) {
		st.host.Changed()
	}
	if s.Copies != nil || !p.wanted(now, r) {
		if p.progress != nil {
			p.store(now, "", nil)
			st.host.Changed()
		}
		return
	}
	if p.open || now-p.began < pollEvery-subsystem.TickInterval/2 {
		return
	}
	nodes := possiblePrimaries(st.host.Snapshot(), service, r)
	p.open, p.began = true, now
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), progressValid)
		defer cancel()
		answers, _ := st.queryNodes(ctx, nodes, server.Request{OfPrimary: &server.PrimaryRequest{Service: service}})
		st.host.Do(func() {
			p.open = false
			if i := slices.IndexFunc(answers, func(a server.Response) bool { return a.Progress != nil }); i >= 0 {
				p.store(now, nodes[i], answers[i].Progress)
			} else if p.progress != nil {
				p.store(now, "", nil)
			} else {
				return
			}
			st.host.Changed()
		})
	}()
}

// possiblePrimaries are the other nodes that run a disk or, if none does, that may resync it while it is stopped.
func possiblePrimaries(s *api.Snapshot, service string, r *mirror.Record) (nodes []string) {
	if s == nil {
		return nil
	}
	if on := primaryOf(s, service); on != "" && on != s.Node {
		return []string{on}
	}
	for _, c := range r.Copies {
		if n, err := s.FindNode(c.Node); err == nil && c.Good && !n.Self && n.State != api.NodeDown {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

// primaryOf is the node that runs a disk; empty: none does.
func primaryOf(s *api.Snapshot, service string) string {
	if svc, err := s.FindService(service); err == nil && len(svc.Running()) > 0 {
		return svc.Running()[0].Title()
	}
	return ""
}

// showTime is how long a command waits until the snapshot has its change.
const showTime = 3 * time.Second

// awaitShown returns when the snapshot has a change that the voters have, so that a client which goes on to wait
// for a resync or a verification does not see the state before it.
func (st *Storage) awaitShown(ctx context.Context, service string, isMade func(*mirror.Record) bool) {
	ctx, cancel := context.WithTimeout(ctx, showTime)
	defer cancel()
	for shown := false; ; time.Sleep(20 * time.Millisecond) {
		err := st.host.InLoop(ctx, func() {
			if disk := st.Disk(service); disk != nil {
				if r, err := disk.Record(); err == nil && isMade(&r) {
					shown = true
					st.checkMirrors()
					st.host.Publish()
				}
			}
		})
		if err != nil || shown || ctx.Err() != nil {
			return
		}
	}
}
