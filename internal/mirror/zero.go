package mirror

import (
	"errors"
	"time"
)

// A request to zero a range may cover gigabytes, which one device does in a millisecond and another in a
// minute. So it is done in pieces, whose size follows the time that the last ones took.

const (
	// MaxZero is the longest piece.
	MaxZero = 1 << 30
	// zeroTime is how long a piece should take at most.
	zeroTime = 200 * time.Millisecond
	// maxZeroPieces limits the small pieces in flight.
	maxZeroPieces = 16
)

// zeroStep is the size of the next piece; 0 is the smallest.
type zeroStep int64

func (s zeroStep) size() int64 { return max(int64(s), MaxPiece) }

func (s *zeroStep) took(length int64, d time.Duration) {
	switch size := s.size(); {
	case d > zeroTime:
		*s = zeroStep(size / 2)
	case d < zeroTime/4 && length > size/2:
		*s = zeroStep(min(2*size, MaxZero))
	}
}

// end is where a piece ends that begins at off: at a multiple of the size, so that pieces cover whole regions.
func (s zeroStep) end(off int64) int64 { return off - off%s.size() + s.size() }

// zeros are the regions that are known to read as zeros. A resync does not read them, and zeroing them again
// is free, so a long request makes progress even if the kernel times it out and repeats it.
type zeros struct{ holes, allocated DirtyBitmap }

var errWritten = errors.New("the range was written to")

func (z *zeros) has(i int) bool { return z.holes.Has(i) || z.allocated.Has(i) }

func (z *zeros) of(allocate bool) DirtyBitmap {
	if allocate {
		return z.allocated
	}
	return z.holes
}

func (z *zeros) remove(g Geometry, off, length int64) {
	for i, after := g.Touched(off, length); i < after; i++ {
		z.holes.Unset(i)
		z.allocated.Unset(i)
	}
}

func (z *zeros) cover(g Geometry, off, length int64) bool {
	return g.run(off, off+length, z.has) == off+length
}

// zeroRequest is an application's request to zero a range.
type zeroRequest struct {
	id                uint64
	next, end         int64 // the part that has not begun
	open              bool  // a piece is in flight
	allocate, durable bool
}

// zeroing holds the zero requests in progress.
type zeroing struct {
	requests []*zeroRequest // in the order in which they get their next piece
	// A device that frees a range at once may have to write all of one that it allocates.
	freeing, allocating zeroPace
}

// zeroPace holds the piece size for one kind of request, and the pieces in flight.
type zeroPace struct {
	step     zeroStep
	measured replicaSet // the replicas with which step was found
	pieces   int
	bytes    int64
}

func (z *zeroing) pace(allocate bool) *zeroPace {
	if allocate {
		return &z.allocating
	}
	return &z.freeing
}

// Zero begins to make a range read as zeros on every replica. Without allocate a thin device frees its space.
func (h *Primary) Zero(now time.Duration, request uint64, off, length int64, allocate, durable bool) {
	if h.admit(now, request) {
		h.donors.use(off, length) // even if the range is already zero
		h.zeroing.requests = append(h.zeroing.requests, &zeroRequest{id: request, next: off, end: off + length, allocate: allocate, durable: durable})
		h.zero()
	}
}

// zero begins the next pieces, and completes the requests that have none left.
func (h *Primary) zero() {
	z := &h.zeroing
	var served []*zeroRequest
	waiting := z.requests
	z.requests = nil
	for _, r := range waiting {
		if !r.open {
			r.next = h.geometry.run(r.next, r.end, h.zeros.of(r.allocate).Has)
		}
		switch pace := z.pace(r.allocate); {
		case !r.open && r.next == r.end && r.durable:
			h.flush(r.id)
		case !r.open && r.next == r.end:
			h.respond(r.id, true)
		case r.open || pace.pieces == maxZeroPieces || pace.bytes >= pace.step.size():
			z.requests = append(z.requests, r)
		default:
			h.zeroPiece(r)
			served = append(served, r)
		}
	}
	z.requests = append(z.requests, served...)
}

func (h *Primary) zeroPiece(r *zeroRequest) {
	z, needed := h.zeroing.pace(r.allocate), h.required()
	for _, c := range h.peers {
		// An older version is sent the zeros as a write.
		if needed&c.bit() != 0 && (!c.extended || z.measured&c.bit() == 0) {
			z.step = 0
		}
	}
	z.measured = needed
	p := &pending{Op: Op{Kind: Zero, Off: r.next, Length: min(r.end, z.step.end(r.next)) - r.next, Allocate: r.allocate}}
	r.next += p.Length
	r.open, z.pieces, z.bytes = true, z.pieces+1, z.bytes+p.Length
	p.onDone = func() {
		r.open, z.pieces, z.bytes = false, z.pieces-1, z.bytes-p.Length
		z.step.took(p.Length, h.now-p.at)
		h.zeros.of(r.allocate).SetRange(h.geometry.Covered(p.Off, p.Length))
	}
	h.enqueue(p)
}
