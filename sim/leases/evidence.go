package leases

import (
	"encoding/binary"
	"hash/crc32"

	"srr/internal/lease"
)

// This file models what the servers of a storage witness say about themselves.

// reportFitness tells the proposer whether its host reaches the gateway. While faults occur, that may be wrong.
func (h *host) reportFitness() {
	w := h.world
	gateway := w.hosts[4]
	f := lease.Fitness{Units: 1, Able: 1}
	if h.cut[gateway.index] || gateway.cut[h.index] {
		f.Able = 0
	}
	if w.witness != nil && w.witness.lies && !w.calm {
		f.Able = w.random.IntN(3)
	}
	h.proposer.SetFitness(f)
}

// checkHistory lets a survivor merge, and fails unless something was restored.
func (h *host) checkHistory() {
	w, history := h.world, h.proposer.History()
	if history.Rival == "" {
		return
	}
	if w.kind != restored && !w.witness.restored {
		w.fail("false-rival", "%s takes %s for another history", h.name, history.Rival)
	}
	w.witness.rivals[h.index] = history
	h.proposer.AllowMerge()
}

// withoutStanding rewrites a mark as a version without standings writes and reads it. Such a server bids by its own
// fitness alone. Any other block is returned as it is.
func withoutStanding(id lease.StorageID, at int, block []byte) []byte {
	const marks, frame = 4, 6
	if at >= marks || len(block) < frame || int(binary.BigEndian.Uint16(block))+frame != len(block) {
		return block
	}
	payload := block[2 : len(block)-4]
	fixed := 2 + int(payload[1]) + len(id) // the format, the name and the voter
	next, rest := payload[:fixed:fixed], payload[fixed:]
	for field := -2; field < marks; field++ { // the set, the stamp, and the stamps that it has seen
		n, size := binary.Uvarint(rest)
		if field == at {
			n = 1 << 40
		}
		next = binary.AppendUvarint(next, n)
		rest = rest[size:]
	}
	position := binary.BigEndian.AppendUint16(id[:], uint16(at))
	sum := crc32.Update(crc32.ChecksumIEEE(position), crc32.IEEETable, next)
	framed := append(binary.BigEndian.AppendUint16(nil, uint16(len(next))), next...)
	return binary.BigEndian.AppendUint32(framed, sum)
}
