package storage

import (
	"context"
	"time"

	"srr/internal/api"
	"srr/internal/journal"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
	"srr/internal/status"
)

// This file finds out what a node shows about the follower of a disk, and whether its cluster is a recovery site.

// restingPollEvery is the interval of the polls that go on while all is well.
const restingPollEvery = 30 * time.Second

// restingPoll paces a rare poll. The loop owns it.
type restingPoll struct {
	subject string // of the last poll; empty: none is wanted
	due     time.Duration
	pause   time.Duration // before due
	open    bool
}

// begin reports whether a poll is due, and notes its start. A new subject is polled at once, and then at growing
// intervals, since the first answers of a new primary precede the follower's reconnection.
func (p *restingPoll) begin(now time.Duration, subject string) bool {
	isRecent := subject == p.subject && now < p.due
	if p.open || isRecent {
		return false
	}
	pause := pollEvery
	if subject == p.subject {
		pause = min(2*p.pause, restingPollEvery)
	}
	*p = restingPoll{subject: subject, due: now + pause, pause: pause, open: true}
	return true
}

// pollRarely asks nodes if a poll is due, and handles their responses in the loop, unless the poll is no longer wanted.
func (st *Storage) pollRarely(p *restingPoll, subject string, nodes []string, q server.Request, handle func([]server.Response)) {
	if !p.begin(st.host.SinceBoot(), subject) {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), progressValid)
		defer cancel()
		answers, _ := st.queryNodes(ctx, nodes, q)
		st.host.Do(func() {
			p.open = false
			if p.subject == subject {
				handle(answers)
				st.host.Changed()
			}
		})
	}()
}

// watchFollower gives the watch of a disk the primary's report: this node's own each second, and another node's rarely.
func (st *Storage) watchFollower(service string, s *server.State, f mirror.Follower) {
	p := st.polledOf(service)
	observe := func(primary string, feed server.Feed) {
		p.follower.Observe(st.host.SinceBoot(), time.Now(), &f, feedReport(primary, &feed))
	}
	self := st.host.Config().Name
	primary := ""
	if snapshot := st.host.Snapshot(); snapshot != nil && f.Exists() {
		primary = primaryOf(snapshot, service)
	}
	switch {
	case f.Exists() && s.Used != 0 && s.Copies != nil:
		p.feedPoll.subject = ""
		observe(self, s.Feed)
	case primary == "" || primary == self:
		p.feedPoll.subject = ""
		observe("", server.Feed{})
	default:
		q := server.Request{OfPrimary: &server.PrimaryRequest{Service: service}}
		st.pollRarely(&p.feedPoll, primary+" "+f.Key, []string{primary}, q, func(answers []server.Response) {
			var feed server.Feed
			if progress := answers[0].Progress; progress != nil {
				feed = progress.Feed
			}
			observe(primary, feed)
		})
	}
}

// feedReport returns nil for the zero Feed, which is also that of a version without followers.
func feedReport(primary string, f *server.Feed) *status.FeedReport {
	if !f.Connected && f.Absent == 0 {
		return nil
	}
	return &status.FeedReport{FeedState: f.FeedState, Primary: primary, Host: f.Host, Fault: f.Fault, Absent: f.Absent}
}

// findFollowingNode asks the other nodes of a stopped disk without a record whether their device follows another site.
// Nothing else distinguishes a recovery site from a mirror that is still to be created.
func (st *Storage) findFollowingNode(service string, s *server.State, isUncreated bool) {
	p := st.polledOf(service)
	if !isUncreated || s.ProblemCode == mirror.FaultFollowing {
		p.sitePoll.subject = ""
		p.followingNode = ""
		return
	}
	snapshot := st.host.Snapshot()
	if snapshot == nil || p.followingNode == "" && !isStopped(snapshot, service) {
		return
	}
	nodes := otherNodes(snapshot, service)
	st.pollRarely(&p.sitePoll, service, nodes, server.Request{Service: service, Inspect: true}, func(answers []server.Response) {
		p.followingNode = followingAmong(nodes, answers, p.followingNode)
	})
}

// atRecoverySite reports whether a snapshot, which may be nil, has found a node whose device follows another site.
func atRecoverySite(s *api.Snapshot, service string) bool {
	if s == nil {
		return false
	}
	svc, err := s.FindService(service)
	return err == nil && svc.Mirror.AtRecoverySite()
}

// otherNodes are those that have a service, except the responding one.
func otherNodes(s *api.Snapshot, service string) (nodes []string) {
	svc, err := s.FindService(service)
	if err != nil {
		return nil
	}
	for i := range svc.Instances {
		if at := &svc.Instances[i]; at.RouterID != s.RouterID {
			nodes = append(nodes, at.Title())
		}
	}
	return nodes
}

// followingAmong returns the node whose device follows another site. The known one stays until it says otherwise.
func followingAmong(nodes []string, answers []server.Response, known string) string {
	for i, node := range nodes {
		switch in := answers[i].Inspection; {
		case in == nil:
		case in.Head != nil && in.Head.Follows:
			return node
		case node == known:
			known = ""
		}
	}
	return known
}

// noteFollowerFindings records an event when a verification has compared the follower's copy and found corruption.
func (st *Storage) noteFollowerFindings(service string, s *server.State) {
	p := st.polledOf(service)
	if s.Feed.Corrected == 0 || s.Feed.Unverified > 0 || p.findingsOf == s.Verify.Began {
		return
	}
	p.findingsOf = s.Verify.Began
	result := (&api.Follower{CorrectedBytes: s.Feed.Corrected}).Findings()
	st.host.Record(journal.Event{Service: service, Reason: "verification", Detail: result})
	st.host.Log.Warn("a verification has found differences at the follower", "service", service, "why", result)
	st.host.Changed()
}
