package storage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/follower"
	"srr/internal/mirror/server"
)

// tokenValid is how long the token of a follower can be used.
const tokenValid = 24 * time.Hour

// changeFollower carries out the operations follower, follow, forget-source and restore.
func (st *Storage) changeFollower(ctx context.Context, c *api.MirrorChange) (reply api.Reply, err error) {
	switch c.Do {
	case api.MirrorRestore:
		return st.consentToRestore(ctx, c)
	case api.MirrorFollow:
		if reply, err = st.beginFollowing(ctx, c); err != nil {
			return reply, err
		}
		_, err = st.endRequest(ctx, c.Service)
		return reply, err
	case api.MirrorForgetSource:
		return st.forgetSource(ctx, c.Service)
	}
	data, _ := st.client.Record(st.id(c.Service))
	r, err := mirror.Parse(data)
	if err != nil {
		return reply, err
	}
	change := mirror.FollowerChange{Every: c.EverySeconds, MaxAge: c.MaxAgeSeconds, Remove: c.Remove}
	isEnrolled := r.Follower.IsEnrolled()
	switch {
	case c.Remove:
		reply.Text = "the follower of " + c.Service + " is revoked; srrctl follow stop there ends its process"
	case !isEnrolled || c.Replace:
		token, err := st.newToken(ctx, c, &r)
		if err != nil {
			return reply, err
		}
		change.Key = token.Fingerprint()
		change.Expires = time.Now().Add(tokenValid).Unix()
		reply.Token = token.String()
		reply.Text = "on the follower, within a day, run srrctl follow start --device DEVICE --history DIRECTORY, and enter this token:"
		if r.Follower.Exists() && !isEnrolled {
			reply.Text = "the previous token is void; " + reply.Text
		}
	case change == mirror.FollowerChange{}:
		return reply, &api.Refusal{
			Rule: "mirror", Text: c.Service + " has a follower, and can have only one",
			Advice: "to revoke it and admit another: srrctl mirror follower " + c.Service + " --replace",
		}
	}
	if err := st.changeRecord(ctx, c, mirror.Change{Follower: change}, &r); err != nil {
		return api.Reply{}, err
	}
	if reply.Text == "" {
		reply.Text = fmt.Sprintf("the follower of %s gets a point every %s, and is late after %s", c.Service, r.Follower.Interval(), r.Follower.LateAfter())
	}
	return reply, nil
}

// changeRecord makes a change to r and at the voters, whether the disk is in use or not.
func (st *Storage) changeRecord(ctx context.Context, c *api.MirrorChange, change mirror.Change, r *mirror.Record) error {
	if err := change.Make(r); err != nil {
		return err
	}
	if f := &r.Follower; f.Exists() && f.LateAfter() < 2*f.Interval() {
		return &api.Refusal{
			Rule: "mirror", Text: fmt.Sprintf("with a point every %s, the follower would often be late after %s", f.Interval(), f.LateAfter()),
			Advice: "give a --max-age of at least twice --every",
		}
	}
	if st.client.State(st.id(c.Service)).Used != 0 {
		return st.client.Change(ctx, st.id(c.Service), change)
	}
	if err := st.refuseIfInUse(c, true); err != nil {
		return err
	}
	return st.amendUnused(ctx, c.Service, func(k lease.Value) (string, error) {
		r, err := mirror.Parse(mirrorData(k))
		if err == nil {
			err = change.Make(&r)
		}
		return r.String(), err
	})
}

// newToken refuses unless every node with a replica supports the operation: an older one would erase it from the record.
func (st *Storage) newToken(ctx context.Context, c *api.MirrorChange, r *mirror.Record) (*follower.Token, error) {
	service := c.Service
	if other := st.followedSibling(service); other != "" {
		return nil, &api.Refusal{
			Rule: "mirror", Text: other + " in the same group has a follower, and the points of two disks would not belong together",
			Advice: "put the volumes on one mirror, with LVM",
		}
	}
	var nodes, list []string
	for _, c := range r.Copies {
		nodes = append(nodes, c.Node)
	}
	answers, failed := st.queryNodes(ctx, nodes, server.Request{Service: service, Inspect: true})
	for i, node := range nodes {
		switch {
		case failed[i] != nil:
			list = append(list, fmt.Sprintf("%s could not be asked: %v", node, failed[i]))
		case answers[i].Source == nil:
			list = append(list, node+" runs the mirror process of a version without followers")
		case c.Do == api.MirrorRestore && !answers[i].Restores:
			list = append(list, node+" runs the mirror process of a version without restores")
		}
	}
	if list != nil {
		return nil, &api.Refusal{
			Rule: "mirror", Text: "not every node with a replica is known to support a " + c.Do + "; nothing was changed", List: list,
			Advice: "upgrade and start SRR on those nodes. For a node that is gone for good: srrctl mirror remove " + service + " NODE",
		}
	}
	return follower.NewToken(answers[0].Source), nil
}

// followedSibling returns another mirror in the group of a service that has a follower, or "".
func (st *Storage) followedSibling(service string) string {
	for _, name := range localMembers(st.host.Snapshot(), service) {
		data, _ := st.client.Record(st.id(name))
		if r, _ := mirror.Parse(data); name != service && r.Follower.Exists() {
			return name
		}
	}
	return ""
}

// beginFollowing gives this node's device to a follower process. Without a record the mirror process leaves it alone anyway.
func (st *Storage) beginFollowing(ctx context.Context, c *api.MirrorChange) (api.Reply, error) {
	self := st.host.Config().Name
	if data, known := st.client.Record(st.id(c.Service)); known && data == "" {
		return api.Reply{Text: c.Service + " has no replicas in this cluster"}, nil
	}
	if isStopped(st.host.Snapshot(), c.Service) {
		err := st.amendStopped(ctx, c.Service, func(_ lease.Value, r *mirror.Record) error {
			r.BeginFollowing(self, time.Now())
			return nil
		})
		return api.Reply{Text: "the replicas of " + c.Service + " in this cluster are set aside, so that it cannot start here"}, err
	}
	return api.Reply{}, &api.Refusal{
		Rule: "in-use", Text: c.Service + " is not stopped in this cluster, and its device cannot follow another site meanwhile",
		Advice: "srrctl stop " + c.Service + ", and try again",
	}
}

// loanTime is how long a node may keep the lease of a stopped disk after the promotion of its follower.
const loanTime = 15 * time.Second

// amendStopped changes the record of a stopped disk. It waits while a node still holds the lease.
func (st *Storage) amendStopped(ctx context.Context, service string, change func(lease.Value, *mirror.Record) error) error {
	for end := time.Now().Add(loanTime); ; {
		err := st.amendUnused(ctx, service, func(k lease.Value) (string, error) {
			r, err := mirror.Parse(mirrorData(k))
			if err == nil {
				err = change(k, &r)
			}
			return r.String(), err
		})
		refusal, isRefused := errors.AsType[*api.Refusal](err)
		isHeld := isRefused && refusal.Rule == "in-use"
		if !isHeld || time.Now().After(end) || !clock.Pause(ctx, time.Second) {
			return err
		}
	}
}
