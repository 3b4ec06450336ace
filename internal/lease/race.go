package lease

import (
	"encoding/binary"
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
	sent     bool // a write of the bid was requested
	bid      bool // a write of the bid has succeeded
	conceded bool // the voter has stored that
	won      bool
}

func (r *race) rivalHasBid() bool { return r.slot.bids[1-r.row] }

// entered reports whether a bid of this node may be on the storage.
func (r *race) entered() bool { return r.sent || r.slot.bids[r.row] }

// nextWrite returns the row that this node has to write while it races, or -1.
func (r *race) nextWrite() int {
	switch {
	case !r.read || r.slot.outdated:
	case r.conceded && r.row == 1 && !r.slot.concession:
		return concessionRow
	case r.ready && !r.conceded && !r.bid && (!r.rivalHasBid() || r.slot.bids[r.row]):
		return r.row
	}
	return -1
}

// write adds a bid or the concession to a request.
func (r *race) write(id StorageID, row int, req *StorageRequest) {
	r.sent = true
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
