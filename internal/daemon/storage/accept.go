package storage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/server"
)

// survey describes the replicas of one service on all nodes.
type survey struct {
	found  map[string]*server.Inspection // by node
	silent map[string]string             // by node: why it is not in found
	// hasOlder: a server has version 1.1.0, which drops Record.History.
	hasOlder bool
}

// surveyTime is how long accept waits for a node, which is often down when accept is needed.
const surveyTime = 5 * time.Second

// surveyReplicas queries every server, because without a record the nodes with replicas are unknown.
func (st *Storage) surveyReplicas(ctx context.Context, service string) survey {
	ctx, cancel := context.WithTimeoutCause(ctx, surveyTime, fmt.Errorf("no answer within %v", surveyTime))
	defer cancel()
	c := st.host.Config()
	nodes := slices.DeleteFunc(c.VoteNodes(), func(node string) bool {
		m, _ := c.Shared.Member(node)
		return m.Witness
	})
	s := survey{found: map[string]*server.Inspection{}, silent: map[string]string{}}
	answers, failed := st.queryNodes(ctx, nodes, server.Request{Service: service, Inspect: true})
	for i, node := range nodes {
		switch {
		case failed[i] != nil:
			s.silent[node] = fmt.Sprintf("its mirror process is unreachable (%v)", failed[i])
		case answers[i].Inspection == nil:
			s.silent[node] = "its mirror process is of an older version, which reports no header"
		default:
			s.found[node] = answers[i].Inspection
			s.hasOlder = s.hasOlder || !answers[i].Restores
		}
	}
	return s
}

func (s survey) heads() map[string]mirror.Head {
	heads := map[string]mirror.Head{}
	for node, in := range s.found {
		if in.Head != nil {
			heads[node] = *in.Head
		}
	}
	return heads
}

// lines describes each node for an operator who chooses a replica. The record is empty if there is none.
func (s survey) lines(r *mirror.Record, chosen string) (lines []string) {
	heads := s.heads()
	own, has := heads[chosen]
	for node, h := range heads {
		generation := "unknown"
		if h.Generation != 0 {
			generation = strconv.FormatUint(h.Generation, 10)
		}
		line := fmt.Sprintf("%s: generation %s, epoch %d", node, generation, h.Epoch)
		switch {
		case has && !h.Related(&own):
			line += "; a replica of another mirror, which is left alone"
		case h.Follows:
			line += "; follows another site"
		case h.Suspect != "":
			line += "; CHANGED OUTSIDE SRR: " + h.Suspect
		case r.Lists(node, h) && r.Stale(r.Of(node), h.Generation):
			line += fmt.Sprintf("; stale, it had reached generation %d", r.Of(node).Generation)
		case h.Resyncing: // A resync takes current generations, which say nothing about its data.
		case has && own.Resyncing:
			line += "; no interrupted resync, unlike that of " + chosen
		case haveDiverged(r.Of(chosen), r.Of(node)): // Their generations were counted separately.
			line += "; up to date, but may lack writes that " + chosen + " has"
		case has && h.Newer(&own):
			line += "; NEWER than that of " + chosen
		}
		if h.Resyncing && !h.Follows {
			line += "; INCONSISTENT (interrupted resync)"
		}
		lines = append(lines, line)
	}
	for node, in := range s.found {
		if in.Head == nil {
			lines = append(lines, node+": no readable replica: "+in.Problem)
		}
	}
	for node, why := range s.silent {
		if r.Of(node) != nil {
			lines = append(lines, node+": "+why)
		} else if !has || !r.Lists(chosen, own) {
			lines = append(lines, node+": "+why+"; unless it is a witness, it may have a newer replica")
		}
	}
	slices.Sort(lines)
	return lines
}

func haveDiverged(chosen, other *mirror.Replica) bool {
	return chosen != nil && chosen.Aside && other != nil && other.Good
}

// acceptReplica carries out accept, which is also the last step of a promotion, and the way out of being superseded.
func (st *Storage) acceptReplica(ctx context.Context, c *mirrorJob, edit func(lease.Value) (string, error)) error {
	if svc, err := st.host.Snapshot().FindService(c.Service); err == nil && svc.Mirror != nil {
		c.follower = svc.Mirror.Follower
	}
	st.adoptRequest(ctx, c.Service)
	if err := st.amendUnused(ctx, c.Service, edit); err != nil || !c.endsSuperseded {
		return err
	}
	if u := unitOf(st.host.Snapshot(), c.Service); u != nil && isStoppedByFollower(u) {
		if err := st.resume(ctx, u, c.Service, nil); err != nil {
			return fmt.Errorf("the replica is accepted, but not started; srrctl run %s does that: %v", u.Word(), err)
		}
	}
	return nil
}

// followerNote names the follower to an operator who is about to give up writes. f may be nil.
func followerNote(f *api.Follower) string {
	if f == nil || !f.TokenExpires.IsZero() {
		return ""
	}
	note := strings.TrimSpace(". The follower "+f.Host) + " may have later writes"
	if !f.LastPoint.IsZero() {
		note += ": its last point is from " + f.LastPoint.Local().Format(time.DateTime+" MST") + " or later"
	}
	return note + ". There, srrctl follow points lists its points, and srrctl follow restore POINT sends one back"
}

// accept returns the record with which the disk continues from the replica of one node.
func (s survey) accept(c *mirrorJob, k lease.Value) (string, error) {
	r, err := mirror.Parse(mirrorData(k))
	if err != nil && !errors.Is(err, mirror.ErrNotCreated) {
		return "", err
	}
	lines := s.lines(&r, c.Node)
	var safe []string // unreachable, with a good replica
	for _, o := range r.Copies {
		if o.Good && o.Node != c.Node && s.silent[o.Node] != "" {
			safe = append(safe, o.Node)
		}
	}
	c.endsSuperseded = r.Superseded
	var loss string
	switch h, has := s.heads()[c.Node]; {
	case h.Follows:
		return "", &api.Refusal{
			Rule: "mirror", Text: "the device of " + c.Node + " follows another site, and is consistent only together with its history", List: lines,
			Advice: "on " + c.Node + ": srrctl follow promote",
		}
	case h.Restoring, r.Restore.Node == c.Node:
		return "", &api.Refusal{
			Rule: "mirror", Text: "the replica of " + c.Node + " cannot be accepted: " + mirror.ErrRestoring.Error(), List: lines,
			Advice: "repeat the restore, with srrctl mirror restore " + c.Service + " on " + c.Node + "; or accept another replica",
		}
	case has && !r.Lists(c.Node, h):
		loss = rebuildLoss(c, &r)
		r, err = s.rebuild(c)
		r.Losses = k.Recoveries
	case err != nil && c.isLocal && s.silent[c.Node] != "":
		return "", &api.Refusal{
			Rule: "mirror", List: lines, Transient: true,
			Text:   "the voters have no record of " + c.Service + ", and this node's mirror process does not respond",
			Advice: "try again in a few seconds; the log of srrd says why the process does not listen",
		}
	case err != nil:
		return "", &api.Refusal{
			Rule: "mirror", Text: "the voters have no record of " + c.Service + ", and no replica was found on " + api.Truncate(c.Node, 64), List: lines,
			Advice: "name a node that has a replica; only if there never was one: srrctl mirror create " + c.Service,
		}
	case !has && s.found[c.Node] != nil:
		return "", &api.Refusal{Rule: "mirror", Text: c.Node + " has no readable replica of " + c.Service, List: lines, Advice: "repair its device, or name a node that has a replica"}
	case r.Demote(c.Node, h.Generation):
		loss = "the replica of " + c.Node + " was restored from a snapshot or backup. What was written since then is not on it; the other replicas are set aside"
		if h.Suspect != "" {
			loss = "the replica of " + c.Node + " was written or restored outside SRR. The disk continues with its present content, so check the file system and the data; the other replicas are set aside"
			r.Of(c.Node).New, r.Of(c.Node).Overwrite = false, false // It exists, even if no primary has recorded that.
		}
		err = r.Accept(c.Node, time.Now())
	default:
		loss = r.Loss(c.Node)
		err = r.Accept(c.Node, time.Now())
	}
	if c.endsSuperseded && s.hasOlder && r.Follower.IsEnrolled() {
		// An expired key voids the request in all versions. That follower needs a new token in any case.
		r.Follower.Expires = time.Now().Unix()
	}
	if s.heads()[c.Node].Resyncing {
		loss = "the replica of " + c.Node + " is inconsistent: its resync was interrupted. Prefer any other replica, or a backup. Otherwise " + loss
	}
	if err == nil && !c.Accepted {
		loss += followerNote(c.follower)
		advice := fmt.Sprintf("if that is right: srrctl mirror accept %s %s --yes", c.Service, c.Node)
		if safe != nil {
			advice = fmt.Sprintf("bring %s back, and nothing is lost. Only if that is impossible: srrctl mirror accept %s %s --yes", strings.Join(safe, " or "), c.Service, c.Node)
		}
		err = &api.Refusal{Rule: "accept", Text: loss, List: lines, Advice: advice}
	}
	return r.String(), err
}

func rebuildLoss(c *mirrorJob, r *mirror.Record) string {
	why := "the voters have no record of " + c.Service + ", so one is built from the headers"
	if r.Mirror != "" {
		why = "the voters' record of " + c.Service + " does not list the replica of " + c.Node + ", so it is replaced by one built from the headers"
	}
	return why + ". The disk continues from " + c.Node + ", and the other replicas are set aside with their data. A resync that an older version took part in leaves no mark in the header: check the file system and the data"
}

// rebuild refuses while a node has the disk under another name, and so under another lease.
func (s survey) rebuild(c *mirrorJob) (mirror.Record, error) {
	heads := s.heads()
	for _, node := range slices.Sorted(maps.Keys(s.found)) {
		if other := s.found[node].Others[heads[c.Node].Mirror]; other != "" {
			return mirror.Record{}, &api.Refusal{
				Rule: "in-use", Text: node + " has this mirror as the service " + other,
				Advice: "to rename it, give it the id of " + other + "; otherwise correct the device of " + c.Service,
			}
		}
	}
	return mirror.Rebuild(c.Node, heads, newID())
}
