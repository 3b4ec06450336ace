package server

import (
	"fmt"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/restore"
)

// A restore uses the follower's protocol. Its hello has Restore, and also a signature by the token of the consent. After the Welcome
// the follower makes calls, one at a time. The data of a write follow its call, and those of a read follow its result.

// RestoreOffer is restore.Offer in a Welcome.
type RestoreOffer struct {
	restore.Offer
	Bitmap []byte   `json:"changed"`
	Key    [16]byte `json:"key"` // of the checksums
	// History is mirror.Record.History after the restore.
	History uint32 `json:"history"`
}

// The verbs of a restoreCall.
const (
	restoreSums     = "sums"
	restoreRead     = "read"
	restoreBegin    = "begin"
	restoreWrite    = "write"
	restoreComplete = "complete"
)

// restoreSilence is how long the follower waits for a byte of a result.
const restoreSilence = 5 * time.Minute

type restoreCall struct {
	Verb   string         `json:"verb"`
	Ranges []mirror.Range `json:"ranges,omitempty"`
	// Point and Size are the arguments of complete.
	Point mirror.Point `json:"point,omitzero"`
	Size  int64        `json:"size,omitempty"`
}

type restoreResult struct {
	Error string   `json:"error,omitempty"`
	Sums  [][]byte `json:"sums,omitempty"` // of each range; empty: it is unreadable
}

// check refuses a call beyond the disk or the limits, and returns the length of all ranges.
func (c *restoreCall) check(size int64) (total int64, err error) {
	for _, r := range c.Ranges {
		isAligned := r.Off%mirror.BlockSize == 0 && r.Length%mirror.BlockSize == 0
		isInside := r.Off >= 0 && r.Length > 0 && r.Length <= mirror.MaxPiece && r.Off <= size-r.Length
		total += r.Length
		if !isAligned || !isInside || total > restore.MaxBatch {
			return 0, fmt.Errorf("a range of %d bytes at %d: the disk has %d", r.Length, r.Off, size)
		}
	}
	if c.Verb == restoreComplete && !mirror.IsPointID(c.Point.ID) {
		return 0, fmt.Errorf("%.40q is not the ID of a point", c.Point.ID)
	}
	return total, nil
}
