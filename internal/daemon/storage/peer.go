package storage

import (
	"context"
	"slices"

	"srr/internal/api"
	"srr/internal/mirror"
	"srr/internal/mirror/drbd"
	"srr/internal/mirror/server"
)

// formerPeer is what DRBD's metadata says about a device that is to be added.
type formerPeer struct {
	// recognized: it was the DRBD peer of an up-to-date replica, and has nothing that the mirror lacks.
	recognized bool
	generation uint64 // as in mirror.Replica.DRBD
}

// amend completes the change that adds the device.
func (p formerPeer) amend(c *mirror.Change) {
	c.Overwrite = c.Overwrite || p.recognized
	c.DRBD = p.generation
}

// examinePeer refuses a node that cannot use external metadata, and a former peer on which DRBD has continued.
func (st *Storage) examinePeer(ctx context.Context, c *mirrorJob, r *mirror.Record) (formerPeer, error) {
	if !r.External() {
		return formerPeer{}, nil
	}
	nodes := []string{c.Node}
	for _, replica := range r.Copies {
		if replica.Good && replica.Node != c.Node {
			nodes = append(nodes, replica.Node)
		}
	}
	answers, failed := st.queryDevices(ctx, nodes, server.Request{Service: c.Service, Survey: true})
	peer, err := candidate(answers[0], failed[0])
	if err != nil && (failed[0] != nil || !answers[0].External) { // checkDevices reports the others
		return formerPeer{}, &api.Refusal{Rule: "mirror", Text: "the device of " + c.Node + " cannot be examined: " + err.Error(), Advice: "fix that, and give the command again"}
	}
	if err != nil || peer.DRBD == nil || r.Of(c.Node) != nil {
		return formerPeer{}, nil
	}
	return judgePeer(c.Node, peer, answers[1:])
}

// judgePeer compares a device that has DRBD's metadata with the up-to-date replicas.
func judgePeer(node string, peer *server.Candidate, replicas []server.Response) (formerPeer, error) {
	s := peer.DRBD
	compared, related := false, false
	for _, a := range replicas {
		if a.Candidate == nil || a.Candidate.DRBD == nil {
			continue
		}
		own := a.Candidate.DRBD
		compared = true
		related = related || own.Current == s.Current || slices.Contains(own.Earlier, s.Current)
	}
	switch {
	case !s.Consistent || !compared:
		return formerPeer{}, nil
	case !related:
		return formerPeer{}, &api.Refusal{
			Rule: "mirror", Text: "DRBD's metadata on " + node + " shows data that the adopted device never had; nothing was changed",
			Advice: "save what you need from it, run drbdadm invalidate there while DRBD is down, and give the command again",
		}
	}
	unmarkedWrites := peer.Mirror != "" && !peer.Marks
	crashed := s.Primary || s.Crashed
	olderVersion := peer.Digest == "" // it would not make its replica Inconsistent
	return formerPeer{recognized: !unmarkedWrites && !crashed && !olderVersion, generation: s.Current}, nil
}

// generationOf returns 0 without DRBD's metadata.
func generationOf(s *drbd.Superblock) uint64 {
	if s == nil {
		return 0
	}
	return s.Current
}
