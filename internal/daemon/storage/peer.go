package storage

import (
	"context"
	"slices"

	"srr/internal/api"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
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
	if err != nil || peer.DRBD == nil {
		return formerPeer{}, nil
	}
	found, err := judgePeer(c.Node, peer, answers[1:])
	if r.Of(c.Node) != nil { // It is rebuilt, which always needs the flag.
		return formerPeer{generation: found.generation}, nil
	}
	return found, err
}

// judgePeer compares a device that has DRBD's metadata with the up-to-date replicas.
func judgePeer(node string, peer *server.Candidate, replicas []server.Response) (formerPeer, error) {
	s := peer.DRBD
	compared, related, unchanged := false, false, false
	for _, a := range replicas {
		if a.Candidate == nil || a.Candidate.DRBD == nil {
			continue
		}
		compared = true
		if own := a.Candidate.DRBD; own.Current == s.Current || slices.Contains(own.Earlier, s.Current) {
			related = true
			unchanged = unchanged || isAsDRBDLeftIt(peer, a.Candidate.Origin)
		}
	}
	switch {
	case !compared:
		return formerPeer{}, nil
	case !related && s.Consistent:
		return formerPeer{}, &api.Refusal{
			Rule: "mirror", Text: "DRBD's metadata on " + node + " shows data that the adopted device never had; nothing was changed",
			Advice: "save what you need from it, run drbdadm invalidate there while DRBD is down, and give the command again",
		}
	}
	unmarkedWrites := peer.Mirror != "" && !peer.Marks
	crashed := s.Primary || s.Crashed
	olderVersion := peer.Digest == "" // it would not make its replica Inconsistent
	recognized := s.Consistent && unchanged && !unmarkedWrites && !crashed && !olderVersion
	return formerPeer{recognized: recognized, generation: s.Current}, nil
}

// isAsDRBDLeftIt reports whether the data of a peer are those that its metadata describes. Equal generations do not
// show writes without DRBD, and external metadata does not show to which device it belongs.
func isAsDRBDLeftIt(peer *server.Candidate, adopted *disk.Origin) bool {
	if adopted == nil {
		return false
	}
	internal := peer.DRBD.Before != 0
	return peer.Digest == adopted.Digest || internal && peer.DRBD.Current != adopted.Generation
}

// generationOf returns 0 without DRBD's metadata.
func generationOf(s *drbd.Superblock) uint64 {
	if s == nil {
		return 0
	}
	return s.Current
}
