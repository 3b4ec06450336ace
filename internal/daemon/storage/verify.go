package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/api"
	"srr/internal/journal"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
	"srr/internal/status"
)

// verifyMirror has the primary, which may be another node, start or stop a verification.
func (st *Storage) verifyMirror(ctx context.Context, c *api.MirrorChange) (reply api.Reply, err error) {
	var r mirror.Record
	err = mirror.ErrNotCreated
	if loopErr := st.host.InLoop(ctx, func() {
		st.checkMirrors() // The last result gets its event before it is replaced.
		if disk := st.Disk(c.Service); disk != nil {
			r, err = disk.Record()
		}
	}); loopErr != nil {
		return reply, loopErr
	}
	if err != nil {
		return reply, err
	}
	primary := primaryOf(st.host.Snapshot(), c.Service)
	if primary == "" {
		return reply, &api.Refusal{
			Rule: "mirror", Text: c.Service + " does not run, and only a running disk is verified", Advice: "srrctl explain " + c.Service + " shows what it waits for",
		}
	}
	if now, err := st.queryPrimary(ctx, primary, server.PrimaryRequest{Service: c.Service}); err == nil { // This node's record may lag.
		r.Verify, r.Copies = now.Verify.Verify, nil
		for i := range now.Copies {
			r.Copies = append(r.Copies, now.Copies[i].Copy)
		}
	}
	q := server.PrimaryRequest{Service: c.Service}
	switch running := r.Verify.Running(); {
	case c.Do == api.MirrorStopVerify && !running:
		return api.Reply{Text: "no verification of " + c.Service + " is running"}, nil
	case c.Do == api.MirrorStopVerify:
		q.StopVerify, reply.Text = true, "the verification of "+c.Service+" is stopped"
	case running && c.Keep != "":
		return reply, &api.Refusal{
			Rule: "mirror", Text: "a verification of " + c.Service + " is running", Advice: "wait for its result, or end it: srrctl mirror verify " + c.Service + " --stop",
		}
	case running:
		reply.Text = "a verification of " + c.Service + " is running already"
		change := mirror.Change{Verify: r.Verify.Began}
		st.awaitShown(ctx, c.Service, change.Made)
		return reply, nil
	default:
		if err := st.mayVerify(ctx, c.Service, &r); err != nil {
			return reply, err
		}
		q.Verify, q.Keep = verifyStart(time.Now(), &r.Verify), c.Keep
		reply.Text = "the verification of " + c.Service + " has started"
		if c.Keep != "" {
			reply.Text += "; where no majority decides, the data of " + c.Keep + " are kept"
		}
		if c.Keep != "" && c.Keep != primary {
			reply.Warnings = []string{fmt.Sprintf("%s, the primary, may have the overwritten data in its caches: afterwards run srrctl move %s %s", primary, c.Service, c.Keep)}
		}
	}
	if _, err := st.queryPrimary(ctx, primary, q); err != nil {
		return api.Reply{}, fmt.Errorf("%s, the primary: %w", primary, err)
	}
	change := mirror.Change{Verify: q.Verify, StopVerify: q.StopVerify}
	st.awaitShown(ctx, c.Service, change.Made)
	return reply, nil
}

// verifyStart returns the start time of a new verification. The time identifies the verification, so it is later than
// the previous one unless a clock is wrong.
func verifyStart(now time.Time, last *mirror.Verify) int64 {
	if ahead := last.Began - now.Unix(); ahead >= 0 && ahead < 60 {
		return last.Began + 1
	}
	return now.Unix()
}

// queryPrimary sends a request to the primary, and keeps the response for the snapshots.
func (st *Storage) queryPrimary(ctx context.Context, node string, q server.PrimaryRequest) (*server.Progress, error) {
	answers, failed := st.queryNodes(ctx, []string{node}, server.Request{OfPrimary: &q})
	progress := answers[0].Progress
	if progress == nil {
		return nil, cmp.Or(failed[0], errors.New("its mirror process reports no progress"))
	}
	return progress, st.host.InLoop(ctx, func() { st.polledOf(q.Service).store(st.host.SinceBoot(), node, progress) })
}

// mayVerify refuses unless every replica is up to date, and its mirror process can compare it.
func (st *Storage) mayVerify(ctx context.Context, service string, r *mirror.Record) error {
	var nodes, behind []string
	for _, c := range r.Copies {
		nodes = append(nodes, c.Node)
		if !c.Good {
			behind = append(behind, "the replica of "+c.Node+" is not up to date")
		}
	}
	if behind != nil {
		return &api.Refusal{Rule: "mirror", Text: "only up-to-date replicas can be compared", List: behind, Advice: "srrctl mirror wait " + service + ", and try again"}
	}
	answers, failed := st.queryNodes(ctx, nodes, server.Request{Service: service, Inspect: true})
	if list := unsupported(nodes, answers, failed); list != nil {
		return &api.Refusal{
			Rule: "mirror", Text: "not every node with a replica is known to support verification", List: list,
			Advice: "upgrade and start SRR on those nodes, until srrctl status there no longer reports an old mirror process",
		}
	}
	return nil
}

// noteVerification records an event when a verification ends while this node is the primary. It skips a result that it
// has seen in the record before, or that it finds when srrd starts.
func (st *Storage) noteVerification(service string, s *server.State, r *mirror.Record) {
	seen, known := st.verified[service]
	v := s.Verify.Verify
	if s.Copies == nil {
		v = r.Verify
	}
	if _, received := st.client.Record(st.id(service)); !received {
		return
	}
	st.verified[service] = v
	if !known || s.Copies == nil || v.Running() || v.To == 0 || v == seen {
		return
	}
	result := status.Verification(&s.Verify).Words()
	st.host.Record(journal.Event{Service: service, Reason: "verification", Detail: result})
	if v.Repaired+v.Differing > 0 {
		st.host.Log.Warn("a verification has found differences between the replicas", "service", service, "why", result)
	} else {
		st.host.Log.Info("a verification has ended", "service", service, "why", result)
	}
	st.host.Changed()
}
