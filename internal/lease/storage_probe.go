package lease

import (
	"fmt"
	"slices"
	"time"
)

// mark is a server's test write to a storage witness. It repeats the stamps that the server has read from the other
// marks. A server that finds its own recent stamp there knows that both see each other's writes.
type mark struct {
	node  string
	voter StorageID
	set   uint64 // version of the set in which the server is a voter, or of the next one if it votes alone; 0: none
	stamp uint64
	// seen has the server's standing in the position of its own block, which earlier versions do not read.
	seen [markBlocks]uint64
}

func (m *mark) code(c *coder) {
	c.name("node", &m.node)
	c.storageID("voter", &m.voter)
	c.number("set", &m.set, maxNumber)
	c.number("stamp", &m.stamp, 1<<64-1)
	for i := range m.seen {
		c.number("seen", &m.seen[i], 1<<64-1)
	}
}

// decodeMark returns the zero mark for a block that is blank or damaged.
func decodeMark(id StorageID, at int, block []byte) mark {
	var m mark
	payload, _ := decodeBlock(id, at, block)
	c := decoder(payload)
	m.code(&c)
	m, _ = decoded(&c, &m)
	return m
}

// stamp identifies one mark of this node.
type stamp struct {
	number  uint64
	written time.Duration
}

// keptStamps covers the marks that a server writes while its peer, at the slow interval, writes two.
const keptStamps = 16

// storage is this node's view of one storage witness: the one of the current set, or a configured one.
type storage struct {
	device string

	pending  *storageAccess // nil: none
	next     time.Duration  // when the next access is due
	nextMark time.Duration
	markedAt time.Duration // when the last mark was sent
	create   bool          // the next access may initialise the storage
	refusal  string        // why that has failed, until admit has reported it

	id           StorageID // zero: unknown, or the last access has failed
	fault        string    // of the last access
	marks        [markBlocks]mark
	stamps       []stamp
	verified     time.Duration            // when this node last read its own mark back; 0: never
	confirmed    map[string]time.Duration // by server: when this node wrote the newest mark that it has seen
	peerMarkedAt time.Duration            // when this node first read the newest mark of the other voting server
	roundTrip    time.Duration
	durations    [3]time.Duration // of the last accesses with a write
	risk         string           // see StorageResponse.Risk
	since        time.Duration    // when the storage began or ceased to work

	doubted time.Duration // since when both servers can use it without a confirmation; 0: that is not so
	split   bool          // that has lasted, so each server has its own copy and could win there
}

func (s *storage) noteDuration(took time.Duration, wrote bool) {
	s.roundTrip = took
	if wrote {
		s.durations = [...]time.Duration{took, s.durations[0], s.durations[1]}
	}
}

// accessTime is how long a bid is expected to take. It is the median, so that a single slow access raises no alarm.
func (s *storage) accessTime() time.Duration {
	sorted := s.durations
	slices.Sort(sorted[:])
	return sorted[1]
}

// markBlock returns the block for this node's mark, or -1. The first two belong to the servers for which the storage
// votes, and the others to those for which it is only configured.
func (a *arbiter) markBlock(s *storage) int {
	p := a.proposer
	if i := index(p.set.Hosts(), p.node); i >= 0 && p.set.Version > 0 && s.id == p.set.Storage.StorageID {
		return i
	}
	if i := index(a.configured.Hosts(), p.node); i >= 0 {
		return 2 + i
	}
	return -1
}

// writeMark adds this node's next mark to a request.
func (s *storage) writeMark(now time.Duration, own mark, standing standing, at int, req *StorageRequest) {
	for i := range s.marks {
		own.seen[i] = s.marks[i].stamp
	}
	own.seen[at] = standing.encode()
	s.markedAt = now
	s.stamps = append(s.stamps, stamp{own.stamp, now})
	s.stamps = s.stamps[max(len(s.stamps)-keptStamps, 0):]
	c := encoder(nil)
	own.code(&c)
	req.StorageID = s.id
	req.WriteAt = at
	req.Write = encodeBlock(s.id, at, c.b)
}

// readMarks takes the result of a successful access.
func (s *storage) readMarks(now time.Duration, self string, resp *StorageResponse) {
	if resp.StorageID != s.id {
		s.id = resp.StorageID
		s.verified = 0
		clear(s.confirmed)
	}
	for i := range s.marks {
		m := decodeMark(s.id, i, resp.Blocks[i])
		if i < 2 && m.node != self && m.stamp != s.marks[i].stamp {
			s.peerMarkedAt = now
		}
		s.marks[i] = m
		for _, own := range s.stamps {
			if m.node == self && m.stamp == own.number {
				s.verified = max(s.verified, own.written)
			}
			if m.node != self && slices.Contains(m.seen[:], own.number) {
				s.confirmed[m.node] = max(s.confirmed[m.node], own.written)
			}
		}
	}
}

// returnsWrites reports whether this node has read back its last mark, however late. One mark may still be in flight.
func (s *storage) returnsWrites() bool {
	return s.verified > 0 && s.verified >= s.stamps[max(len(s.stamps)-2, 0)].written
}

// supersedes reports whether a server has marked the storage in a set that proves this node's state outdated, as after
// the restore of a snapshot. The direct successor proves nothing: a win may be needed to complete the change to it.
func (s *storage) supersedes(version uint64) bool {
	return max(s.marks[0].set, s.marks[1].set) > version+1
}

// foreign returns a server of another quorum that has used the storage; empty: there is none. That quorum's bids would
// count in this one's races, and it may still depend on them.
func (s *storage) foreign(set *Set, own StorageID) string {
	if s.id == set.Storage.StorageID {
		return ""
	}
	user := ""
	for _, m := range s.marks {
		switch {
		case m.set == 0:
		case m.voter == own || has(set.Hosts(), m.voter) || has(set.Former, m.voter):
			return ""
		default:
			user = m.node
		}
	}
	return user
}

// accessFault returns why this node cannot use the storage; empty: it has recently read back what it wrote.
func (a *arbiter) accessFault(now time.Duration, s *storage) string {
	switch user := s.foreign(&a.proposer.set, a.own.storageID); {
	case s.pending != nil && now > s.pending.sent+a.timing.markInterval()+a.timing.tolerance:
		return s.device + " does not respond"
	case s.fault != "":
		return s.fault
	case s.id == StorageID{}:
		return s.device + " has not been tested yet"
	case user != "":
		return fmt.Sprintf("%s is the witness of another quorum, with the server %s: use other storage or, if that quorum no longer exists, "+
			"clear it (remove the file, or overwrite the first MiB of the device with zeros)", s.device, user)
	case s.verified == 0 && len(s.stamps) <= 1:
		return s.device + " has not been tested yet"
	case a.recent(now, s.verified):
		return ""
	case s.returnsWrites():
		return s.device + " has no recent test result: the storage or this host is too slow"
	}
	return s.device + " does not return what this node writes: check for a cache, and for another host with this node's name"
}

// sharingFault returns why there is no recent evidence that this node and another server see the same storage.
func (a *arbiter) sharingFault(now time.Duration, s *storage, server string) string {
	if server == a.proposer.node || a.recent(now, s.confirmed[server]) {
		return ""
	}
	return fmt.Sprintf("%s and %s do not see each other's writes to %s: the path must lead to the same storage on both, "+
		"without a cache, and be in the configuration of both; srrctl status on %[2]s shows whether it can use it", a.proposer.node, server, s.device)
}

// checkSharing detects that the servers use different copies of the storage witness, as after a volume was cloned. This
// node then concedes the race, which its voter stores, and takes part in none until it sees its peer's writes again.
func (a *arbiter) checkSharing(now time.Duration, tested bool) {
	s := a.storage(a.proposer.set.Storage.Device)
	switch {
	case a.recent(now, s.confirmed[a.peer.node]):
		s.doubted, s.split = 0, false
	case !tested || !a.peer.tested || !a.peerResponds(now):
		s.doubted = 0
	case s.doubted == 0:
		s.doubted = now
	case now >= s.doubted+a.timing.evidenceAge()/2:
		s.split = true
	}
	if s.split && a.inPair() && !a.own.conceded {
		a.ask(Concede)
	}
}

// peerOutlivesContact reports whether the peer, with its voting state, has read a recent mark that this node wrote after
// the peer had fallen silent.
func (a *arbiter) peerOutlivesContact(now time.Duration) bool {
	set := &a.proposer.set
	s, row := a.storage(set.Storage.Device), index(set.Hosts(), a.peer.node)
	if s == nil || row < 0 || s.marks[row].voter != set.Hosts()[row].StorageID {
		return false
	}
	confirmed := s.confirmed[a.peer.node]
	return a.recent(now, confirmed) && confirmed > a.peer.heard+a.timing.grace()
}

// recent reports whether evidence still counts.
func (a *arbiter) recent(now, evidence time.Duration) bool {
	return evidence > 0 && now < evidence+a.timing.evidenceAge()
}

// admit decides whether a storage witness may vote with the servers, and fills in its StorageID. final means that
// waiting will not resolve the problem.
func (a *arbiter) admit(now time.Duration, witness *Member, servers []Member, create bool) (problem string, final bool) {
	set := &a.proposer.set
	isNew := func(m Member) bool { return index(set.Hosts(), m.Node) < 0 }
	if *witness == set.Storage && set.Version > 0 && !slices.ContainsFunc(servers, isNew) {
		return "", false
	}
	s := a.storage(witness.Device)
	if s == nil || a.markBlock(s) < 0 {
		return fmt.Sprintf("quorum.voters of %s must list this node and %s: {device: %s}", a.proposer.node, witness.Node, witness.Device), true
	}
	if refusal := s.refusal; refusal != "" {
		s.refusal = ""
		return refusal, true
	}
	if s.id == (StorageID{}) && create {
		s.create = true
		s.next = now
	}
	if fault := a.accessFault(now, s); fault != "" {
		return fault, s.id != StorageID{} && s.foreign(set, a.own.storageID) != ""
	}
	for _, m := range servers {
		if fault := a.sharingFault(now, s, m.Node); fault != "" {
			return fault, false
		}
	}
	witness.StorageID = s.id
	return "", false
}
