package lease

import (
	"slices"
	"time"
)

// storageAccess is a pending StorageRequest.
type storageAccess struct {
	number  uint64
	sent    time.Duration
	creates bool
	race    uint64 // version of the set whose slot it reads; 0: none
	bids    bool
	writes  bool
}

// StorageRequests drains the accesses to storage witnesses. Each needs a call of HandleStorage.
func (p *Proposer) StorageRequests() []StorageRequest {
	requests := p.arbiter.requests
	p.arbiter.requests = nil
	return requests
}

// access reads the marks and the slot of the current set, after the most urgent write.
func (a *arbiter) access(now time.Duration, s *storage, races bool) {
	p := a.proposer
	req := StorageRequest{Number: p.number(), Device: s.device, Create: s.create}
	s.pending = &storageAccess{number: req.Number, sent: now, creates: s.create}
	s.create = false
	for at := range markBlocks {
		req.Read = append(req.Read, at)
	}
	if a.peer.node != "" && p.set.paired() && a.votes(s) {
		s.pending.race = a.race.version
		for row := range slotBlocks {
			req.Read = append(req.Read, slotBlock(a.race.version, row))
		}
	}
	switch row := a.race.nextWrite(); {
	case races && row >= 0 && !a.replaced(s):
		a.race.write(p.set.Storage.StorageID, row, &req)
		s.pending.bids = row != concessionRow
	case now >= s.nextMark && s.id != StorageID{} && a.markBlock(s) >= 0 && s.foreign(&p.set, a.own.storageID) == "":
		s.writeMark(now, a.mark(req.Number), a.standing(now, s), a.markBlock(s), &req)
		s.nextMark = now + a.testInterval(now, s)
	}
	s.pending.writes = req.Write != nil
	a.requests = append(a.requests, req)
}

func (a *arbiter) mark(stamp uint64) mark {
	p := a.proposer
	m := mark{node: p.node, voter: a.own.storageID, stamp: stamp}
	if m.voter != (StorageID{}) && has(p.set.Hosts(), m.voter) {
		m.set = p.set.Version
		if p.set.Alone() == p.node { // The race for the former set is over, but a handover has left no bid.
			m.set++
		}
	}
	return m
}

// testInterval is short while evidence is missing that could arrive.
func (a *arbiter) testInterval(now time.Duration, s *storage) time.Duration {
	awaited := a.configured.Members
	if a.peer.node != "" && a.votes(s) {
		awaited = nil
		if a.peerResponds(now) {
			awaited = []Member{{Node: a.peer.node}}
		}
	}
	unconfirmed := func(m Member) bool { return a.sharingFault(now, s, m.Node) != "" }
	if !a.recent(now, s.verified) || slices.ContainsFunc(awaited, unconfirmed) {
		return a.timing.pollInterval()
	}
	return a.timing.markInterval()
}

// HandleStorage processes the response to a StorageRequest.
func (p *Proposer) HandleStorage(now time.Duration, resp *StorageResponse) {
	a := &p.arbiter
	a.follow(now)
	i := slices.IndexFunc(a.storages, func(s *storage) bool { return s.pending != nil && s.pending.number == resp.Number })
	if i < 0 {
		return
	}
	s := a.storages[i]
	access := s.pending
	worked := a.accessFault(now, s) == ""
	s.pending = nil
	s.fault = oneLine(resp.Fault, maxStorageFault)
	if s.fault == "" {
		s.noteDuration(now-access.sent, access.writes)
		s.risk = oneLine(resp.Risk, maxStorageFault)
		s.readMarks(now, p.node, resp)
		a.handleSlot(s, access, resp)
	} else {
		s.id = StorageID{}
	}
	if access.creates {
		s.refusal = s.fault
	}
	if works := a.accessFault(now, s) == ""; works != worked {
		s.since = now
	}
	s.next = max(s.nextMark, now+a.timing.pollInterval())
	if a.inPair() && access.race != a.race.version && a.votes(s) {
		s.next = now // the set has changed meanwhile, and its slot is not known yet
	}
	a.advance(now)
}

// maxStorageFault is the length of the longest fault of a storage witness, in bytes.
const maxStorageFault = 1000

func (a *arbiter) handleSlot(s *storage, access *storageAccess, resp *StorageResponse) {
	r := &a.race
	if access.race == 0 || access.race != r.version || resp.StorageID != a.proposer.set.Storage.StorageID {
		return
	}
	r.bid = r.bid || access.bids
	slot := decodeSlot(resp.StorageID, r.version, resp.Blocks[markBlocks:])
	slot.outdated = slot.outdated || s.supersedes(r.version)
	r.observe(slot)
}
