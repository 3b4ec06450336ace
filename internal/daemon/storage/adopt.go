package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/mirror"
	"srr/internal/mirror/drbd"
	"srr/internal/mirror/server"
)

// adoptDevice creates a mirror whose only replica is the device of this node, with the data that it has.
func (st *Storage) adoptDevice(ctx context.Context, c *mirrorJob) (api.Reply, error) {
	if self := st.host.Config().Name; c.Node != self {
		return api.Reply{}, &api.Refusal{Rule: "mirror", Text: "a node adopts only its own device, and this is " + self, Advice: "give the command on " + api.Truncate(c.Node, 64)}
	}
	if c.spec.Metadata == "" {
		return api.Reply{}, &api.Refusal{
			Rule: "mirror", Text: c.Service + " has no mirror.metadata, so its header would overwrite the start of the data",
			Advice: "add metadata, a file or a small device, to the mirror on every node",
		}
	}
	if err := st.refuseIfInUse(c.MirrorChange, false); err != nil {
		return api.Reply{}, err
	}
	a := adoption{MirrorChange: c.MirrorChange, nodes: c.nodes}
	for _, node := range st.host.Config().SharedNodes(c.Service) { // A node that is down may have the newer data.
		if !slices.Contains(a.nodes, node) {
			a.nodes = append(a.nodes, node)
		}
	}
	a.answers, a.failed = st.queryDevices(ctx, a.nodes[:1], server.Request{Service: c.Service, Survey: true, Primary: true})
	answers, failed := st.queryDevices(ctx, a.nodes[1:], server.Request{Service: c.Service, Survey: true})
	a.answers, a.failed = append(a.answers, answers...), append(a.failed, failed...)
	mirrorID, replicaID := newID(), newID()
	if err := st.amendUnused(ctx, c.Service, func(k lease.Value) (string, error) { return a.record(k, mirrorID, replicaID) }); err != nil {
		return api.Reply{}, err
	}
	change := mirror.Change{Node: c.Node, ID: replicaID}
	st.awaitShown(ctx, c.Service, change.Made)
	size := a.size()
	text := fmt.Sprintf("%s has adopted %s of %s, with %s (%d bytes). That is its only replica, and no other device was changed. ",
		c.Service, c.spec.Device, c.Node, api.ByteSize(size), size)
	text += a.announcement()
	return api.Reply{Text: text + "For each further replica: srrctl mirror add " + c.Service + " NODE"}, nil
}

// announcement says what becomes of DRBD's metadata, in whole sentences.
func (a *adoption) announcement() string {
	switch own := a.answers[0].Candidate; {
	case own.DRBD == nil || !own.DRBD.Consistent:
		return ""
	case own.Digest == "":
		return "The mirror process is of an older version, so DRBD's metadata will not show the writes of SRR: going back needs drbdadm create-md on the peer. "
	}
	return "Before the first write, DRBD's metadata on it is marked as newer, so that drbdadm up would resync the peer in full. Adding a replica ends that way back. "
}

// adoption decides whether a device may be adopted.
type adoption struct {
	*api.MirrorChange
	nodes   []string // the adopting one comes first
	answers []server.Response
	failed  []error
	// replaced is the existing record, if it has a replica on the device.
	replaced *mirror.Record

	obstacles []string // no flag overrides them
	doubts    []string // the operator may accept them
	stale     []string // reasons why DRBD's metadata rules the device out
}

// record returns the record of the new mirror, or refuses.
func (a *adoption) record(k lease.Value, mirrorID, replicaID string) (string, error) {
	old, _ := mirror.Parse(k.Data) // k.Data says whether there is one
	a.replaced = nil
	if old.External() && old.Of(a.Node) != nil {
		a.replaced = &old
	}
	if err := a.judge(k.Data != ""); err != nil {
		return "", err
	}
	own := a.answers[0].Candidate
	r := mirror.Record{
		Mirror: mirrorID, Losses: k.Recoveries, Adopted: own.Fingerprint,
		Copies: []mirror.Replica{{Node: a.Node, ID: replicaID, Good: true, New: true, Overwrite: a.Overwrite, DRBD: generationOf(own.DRBD)}},
	}
	r.Externalize(a.size(), own.Sector)
	return r.String(), nil
}

// size is that of the adopted data. DRBD's metadata does not know that the replaced mirror has grown.
func (a *adoption) size() int64 {
	own := a.answers[0].Candidate
	if a.replaced != nil && a.replaced.Usable() <= own.Room {
		return max(own.Size(), a.replaced.Usable())
	}
	return own.Size()
}

// judge refuses unless the device is known to have the newest data, or the operator accepts the doubts.
func (a *adoption) judge(recorded bool) error {
	own, err := candidate(a.answers[0], a.failed[0])
	if errors.Is(err, syscall.ECONNREFUSED) {
		return notReady(fmt.Errorf("the device of %s cannot be adopted: %w", a.Node, err))
	}
	if err != nil {
		return &api.Refusal{Rule: "mirror", Text: "the device of " + a.Node + " cannot be adopted: " + err.Error(), Advice: "fix that, and give the command again"}
	}
	existing := a.existing(recorded)
	if existing != nil && !a.Overwrite {
		return &api.Refusal{
			Rule: "mirror", Text: a.Service + " is a mirror already, and DRBD's metadata does not say which of its replicas is the newest", List: existing,
			Advice: fmt.Sprintf("srrctl mirror accept %s %s compares the replicas. Only to start again from the data on this device: srrctl mirror adopt %[1]s --overwrite", a.Service, a.Node),
		}
	}
	a.obstacles, a.doubts, a.stale = nil, nil, nil
	if existing != nil {
		a.doubts = append(a.doubts, "the existing mirror is replaced; writes that only its other replicas have are not used")
	}
	a.judgeReplica()
	a.judgeOwn(own)
	a.judgePeers(own)
	if a.mayBeResynced(own) {
		a.doubts = append(a.doubts, a.stale...)
	} else {
		a.obstacles = append(a.obstacles, a.stale...)
	}
	switch {
	case a.obstacles != nil:
		return &api.Refusal{
			Rule: "mirror", Text: "the device of " + a.Node + " cannot be adopted; nothing was changed", List: a.obstacles,
			Advice: "let DRBD connect until it shows UpToDate on all nodes, run drbdadm down on each, and give the command again; or give it on the node with the newest data",
		}
	case a.doubts != nil && !a.Accepted:
		confirmed := *a.MirrorChange
		confirmed.Node, confirmed.Accepted = "", true
		return &api.Refusal{
			Rule: "adopt", Text: "it is not certain that the device of " + a.Node + " has the newest data; nothing was changed", List: a.doubts,
			Advice: "if you know that it has: srrctl " + confirmed.CommandLine(),
		}
	}
	return nil
}

// mayBeResynced reports whether SRR may have resynced the device since DRBD left it, so that DRBD's verdict is only a doubt.
// After a return to DRBD, a peer that is up to date overrules what is left of the earlier mirror.
func (a *adoption) mayBeResynced(own *server.Candidate) bool {
	wasReplica := a.replaced != nil || own.Mirror != ""
	hadOthers := a.replaced != nil && len(a.replaced.Copies) > 1 || own.DRBD != nil && own.DRBD.Retired()
	unmarked := own.Mirror != "" && !own.Marks
	hasFitPeer := slices.ContainsFunc(a.answers[1:], func(r server.Response) bool {
		return r.Candidate != nil && r.Candidate.DRBD != nil && r.Candidate.DRBD.Unfit() == ""
	})
	return wasReplica && (hadOthers || unmarked || !hasFitPeer)
}

// errNoSurvey is the response of a version without external metadata.
var errNoSurvey = errors.New("its mirror process is of an older version, which cannot use external metadata: upgrade SRR there")

func candidate(a server.Response, failed error) (*server.Candidate, error) {
	switch {
	case failed != nil:
		return nil, fmt.Errorf("its mirror process could not be asked: %w", failed)
	case !a.External:
		return nil, errNoSurvey
	case a.Unfit != "" || a.Candidate == nil:
		return nil, errors.New(a.Unfit)
	}
	return a.Candidate, nil
}

// existing lists the signs of an earlier mirror.
func (a *adoption) existing(recorded bool) (list []string) {
	if recorded {
		list = append(list, "the voters have a record of it")
	}
	for i, node := range a.nodes {
		if c := a.answers[i].Candidate; c != nil && c.Mirror != "" {
			list = append(list, node+" has the metadata of a replica")
		}
	}
	return list
}

// judgeReplica adds what the voters know of the device. DRBD's metadata says nothing about the time since the first adoption.
func (a *adoption) judgeReplica() {
	if a.replaced == nil || a.replaced.Of(a.Node).Good {
		return
	}
	a.doubts = append(a.doubts, "the device is NOT UP TO DATE; the disk "+a.replaced.Lacks(a.Node, time.Now()))
	if a.replaced.Of(a.Node).Mixed {
		a.doubts = append(a.doubts, a.Node+": a resync may have been interrupted, which leaves an inconsistent mix of old and new blocks")
	}
}

const retired = "it was one of several replicas of a mirror, and DRBD's metadata does not say which is the newest"

func (a *adoption) judgeOwn(own *server.Candidate) {
	switch s := own.DRBD; {
	case own.Empty:
		a.doubts = append(a.doubts, a.Node+": the device looks empty")
	case s == nil:
	case s.Retired():
		a.doubts = append(a.doubts, a.Node+": "+retired)
	case s.Unfit() != "":
		a.stale = append(a.stale, a.Node+": "+s.Unfit())
	case s.Crashed:
		a.doubts = append(a.doubts, a.Node+": DRBD has crashed as the primary, and has not resynced its peer since")
	}
}

func (a *adoption) judgePeers(own *server.Candidate) {
	compared := false
	for i := 1; i < len(a.nodes); i++ {
		node := a.nodes[i]
		peer, err := candidate(a.answers[i], a.failed[i])
		switch {
		case a.answers[i].UnfitCode == mirror.FaultInUse: // DRBD or an application may still write there
			a.obstacles = append(a.obstacles, node+": "+a.answers[i].Unfit)
		case err != nil:
			a.doubts = append(a.doubts, node+": "+err.Error())
		case own.DRBD != nil && peer.DRBD != nil:
			compared = true
			a.compare(own, node, peer)
		case peer.DRBD != nil:
			a.doubts = append(a.doubts, node+": its device has DRBD metadata, and that of "+a.Node+" has none")
		case !peer.Empty:
			a.doubts = append(a.doubts, node+": its device has data of unknown age. If DRBD's metadata is external, name it in mirror.drbd-metadata")
		}
	}
	if own.DRBD != nil && !compared {
		a.doubts = append(a.doubts, "no DRBD peer was found to compare with; one that was the primary later has newer data")
	}
}

func (a *adoption) compare(own *server.Candidate, node string, other *server.Candidate) {
	peer := other.DRBD
	switch relation := own.DRBD.Compare(peer); {
	case peer.Retired():
		a.doubts = append(a.doubts, node+": "+retired)
	case relation == drbd.Newer:
		a.stale = append(a.stale, node+": DRBD's generation UUIDs show that its data are newer")
	case relation == drbd.Diverged && peer.Consistent:
		a.stale = append(a.stale, node+": DRBD's generation UUIDs show a split brain, or another resource; resolve a split brain with DRBD first, which discards one side")
	case relation == drbd.Diverged:
		a.doubts = append(a.doubts, node+": its data are Inconsistent, and of a generation that "+a.Node+" does not know")
	case relation == drbd.Same && (peer.Primary || peer.Crashed):
		a.doubts = append(a.doubts, node+": DRBD has crashed there as the primary, so its last writes may be missing here")
	case relation != drbd.Same || peer.Unfit() != "":
	case own.Digest == "" || other.Digest == "":
		a.doubts = append(a.doubts, node+": the data cannot be compared, since a mirror process is of an older version")
	case own.Digest != other.Digest:
		a.doubts = append(a.doubts, node+": DRBD's metadata calls the devices equal, but their superblocks differ, so one may have been written without DRBD")
	}
}
