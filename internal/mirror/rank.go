package mirror

import (
	"cmp"
	"slices"
)

// When the voters' record is lost, only the headers tell which replica is the newest. Each has the position of the last
// Advance or ResyncDone that the replica took, and only a replica with every acknowledged write is sent those. A write
// that misses a replica is acknowledged only after all up-to-date replicas have a later position than that one can have.
//
// Generations cannot do that: a new primary does not know those that its predecessor never recorded.

// Position orders the ops of all primaries of a mirror.
type Position struct{ Epoch, Op uint64 }

func (p Position) compare(o Position) int {
	return cmp.Or(cmp.Compare(p.Epoch, o.Epoch), cmp.Compare(p.Op, o.Op))
}

// Newer reports whether a replica may have acknowledged writes that another one lacks. Neither may be Resyncing. For the
// header of an older version, generation and epoch are the best guess.
func (h *Head) Newer(o *Head) bool {
	sameEpochs := h.Mirror == o.Mirror // they start again with each rebuild
	switch {
	case sameEpochs && h.Synced != Position{} && o.Synced != Position{}:
		return h.Synced.compare(o.Synced) > 0
	case h.Generation != 0 && o.Generation != 0 && h.Generation != o.Generation:
		return h.Generation > o.Generation
	}
	return sameEpochs && h.Epoch > o.Epoch
}

// rank bounds the position in a replica's header, by op numbers. 0 stands for any op of an earlier primary.
type rank struct{ sent, reached uint64 }

// outranked returns the up-to-date replicas that an outdated one may outrank.
func (h *Primary) outranked() (behind replicaSet) {
	required := h.required()
	for _, old := range h.peers {
		if required&old.bit() != 0 {
			continue
		}
		for _, p := range h.peers {
			if p.good && p.extended && p.rank.reached <= old.rank.sent {
				behind |= p.bit()
			}
		}
	}
	return behind
}

// raiseRanks advances those replicas, if a write waits for that.
func (h *Primary) raiseRanks() {
	behind := h.outranked()
	if behind != 0 && !slices.Contains(h.inFlight, h.ranking) && slices.ContainsFunc(h.inFlight, (*pending).writes) {
		h.ranking = h.probe(behind)
	}
}
