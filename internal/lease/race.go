package lease

import (
	"encoding/binary"
	"time"
)

// The race for one voter set:
//
//  1. A server writes its bid and, once that has succeeded, reads the other's. If there is none, it has won. A damaged
//     block counts as a bid.
//  2. If both have bid, the second server concedes: its voter stores that, and then it writes its concession. The first
//     server has won when it reads that.
//
// Of two servers that both write before they read, at least one sees the other's bid, so there is at most one winner.
// A server that sees a bid beforehand adds none of its own, which could only block the other.

// The rows of a slot. Those of the bids are the positions of the servers in Set.Hosts.
const concessionRow = 2

// slotBlock returns the position of a block of the race for a set.
func slotBlock(version uint64, row int) int { return markBlocks + int(version%slots)*slotBlocks + row }

// raceSlot is the content of the blocks of one race.
type raceSlot struct {
	bids       [2]bool
	concession bool
	used       bool // some block is damaged, or not from an earlier set
	outdated   bool // the storage shows a later set, so this node must neither bid nor win
}

func decodeSlot(id StorageID, version uint64, blocks [][]byte) (s raceSlot) {
	for row, block := range blocks {
		payload, state := decodeBlock(id, slotBlock(version, row), block)
		written := uint64(0)
		if len(payload) == 8 {
			written = binary.BigEndian.Uint64(payload)
		}
		marked := state == damaged || written >= version
		s.used = s.used || marked
		s.outdated = s.outdated || written > version
		if row == concessionRow {
			s.concession = written == version
		} else {
			s.bids[row] = marked
		}
	}
	return s
}

// race is this node's state in the race for the current set.
type race struct {
	version uint64
	row     int // 0 for the first server, 1 for the second
	slot    raceSlot
	read    bool // slot is known

	ready    bool // the voter has completed a write since the peer fell silent, so it can store a win
	bid      bool // a write of the bid has succeeded
	conceded bool // the voter has stored that
	won      bool
}

func (r *race) rivalHasBid() bool { return r.slot.bids[1-r.row] }

// nextWrite returns the row that this node has to write while it races, or -1.
func (r *race) nextWrite() int {
	switch {
	case !r.read || r.slot.outdated:
	case r.conceded && !r.slot.concession:
		return concessionRow
	case r.ready && !r.conceded && !r.bid && (!r.rivalHasBid() || r.slot.bids[r.row]):
		return r.row
	}
	return -1
}

// write adds a bid or the concession to a request.
func (r *race) write(id StorageID, row int, req *StorageRequest) {
	req.StorageID = id
	req.WriteAt = slotBlock(r.version, row)
	req.Write = encodeBlock(id, req.WriteAt, binary.BigEndian.AppendUint64(nil, r.version))
}

// observe takes the slot as it was read after every successful write of this node.
func (r *race) observe(slot raceSlot) {
	r.slot = slot
	r.read = true
	if !slot.outdated && (r.bid && !r.rivalHasBid() || r.row == 0 && slot.concession) {
		r.won = true
	}
}

// nextRequest returns what this node has to ask of its voter while it races; 0: nothing.
func (r *race) nextRequest() Kind {
	switch {
	case r.conceded:
		return 0
	case r.won:
		return Win
	case r.row == 1 && r.bid && r.rivalHasBid():
		return Concede
	case !r.ready:
		return Bid
	}
	return 0
}

// handleResponse takes the response of this node's voter. That to a Win has the next set, which the proposer learns.
func (r *race) handleResponse(kind Kind, verdict Verdict) {
	switch {
	case verdict == Preempted, kind == Concede && verdict == Yes:
		r.conceded = true
	case kind == Bid && verdict == Yes:
		r.ready = true
	}
}

// pairTiming has the settings from which the timers of a storage witness follow.
type pairTiming struct {
	length    time.Duration // of a lease
	tolerance time.Duration
}

// grace is the silence beyond the tolerance after which a server with a lease bids. Its services stop after half of
// the lease, which leaves about as much time again for the race.
func (t pairTiming) grace() time.Duration { return min(t.length/5, 2*time.Second) }

// patience returns how long a server waits for its peer before it bids. In a partition, a server with a lease so wins
// against one without, and any server against one that is isolated from its clients.
func (t pairTiming) patience(holds, isolated bool) time.Duration {
	holder := t.tolerance + t.grace()
	switch {
	case isolated:
		return t.length * 4 / 5
	case holds:
		return holder
	}
	return max(holder+t.grace(), t.length*2/5)
}

// pollInterval is how often a server queries both voters, and the storage during a race.
func (t pairTiming) pollInterval() time.Duration { return t.grace() / 4 }

// markInterval is how often a server tests the storage while the evidence is complete.
func (t pairTiming) markInterval() time.Duration { return t.pollInterval() * 6 }

// evidenceAge is how long a test counts. The peer reads a mark within one interval and repeats it after another, this
// node reads that within a third, and the next confirmation follows after a fourth.
func (t pairTiming) evidenceAge() time.Duration { return 6*t.markInterval() + t.tolerance }
