package mirror

import "fmt"

// Head is what a copy keeps about itself in front of its data.
type Head struct {
	Mirror string // identity of the mirror
	ID     string // and of the copy
	Geometry
	Epoch uint64 // the highest under which anybody has written here
	// Boot is that of the host when it heard of the epoch, or was made equal since. After
	// another one, what was not flushed is gone, though the holder has its acknowledgements.
	Boot string
	// Generation only rises; see generation.go. 0: it is unknown.
	Generation uint64 `json:",omitempty"`
	// Format only rises; see format.go. 0: it is format 1.
	Format int `json:",omitempty"`
	// Resyncing: a resync has begun and not completed, so the data are inconsistent.
	Resyncing bool `json:",omitempty"`
	// Blank: the replica was created as all zeros, and no primary has opened it since.
	Blank bool `json:",omitempty"`
}

// Hello is with what a holder begins a connection to a copy.
type Hello struct {
	Mirror, ID string
	Epoch      uint64 // of its lease
	Number     uint64 // of the connection: a later one counts
	// Size is that of the disk, to which a smaller replica grows; 0: it is unknown.
	Size int64 `json:",omitempty"`
	// Key is that of the checksums: random, and the same for all replicas.
	Key [16]byte `json:",omitzero"`
}

// SupersededError: somebody else has taken the disk since.
type SupersededError struct{ Epoch uint64 }

func (e *SupersededError) Error() string {
	return fmt.Sprintf("another node has since become primary, with epoch %d", e.Epoch)
}

// Gate lets one connection at a time write to a copy: the newest of the newest holder.
type Gate struct {
	head   Head
	boot   string // of the host now
	number uint64
	last   uint64 // as in Welcome
	blank  bool   // the same
	erred  Hello  // the last connection on which the device has failed to change data
	failed bool   // a flush has failed on this connection, and the holder may never hear of it
}

// NewGate is for a copy with that head.
func NewGate(h Head, boot string) *Gate { return &Gate{head: h, boot: boot} }

// Head is what the copy says of itself now.
func (g *Gate) Head() Head { return g.head }

// Open lets a connection in. From now on the last one is refused. Before the holder gets an answer,
// what that one still writes has to be finished, and the head has to be on the disk.
func (g *Gate) Open(h Hello) error {
	switch {
	case h.Mirror != g.head.Mirror:
		return fmt.Errorf("the device belongs to the mirror %s, not to %s", g.head.Mirror, h.Mirror)
	case h.ID != g.head.ID:
		return fmt.Errorf("the device holds replica %s, not %s: it was replaced", g.head.ID, h.ID)
	case h.Epoch < g.head.Epoch:
		return &SupersededError{g.head.Epoch}
	case h.Epoch == g.head.Epoch && h.Number <= g.number:
		return fmt.Errorf("connection %d comes after %d", h.Number, g.number)
	}
	g.number, g.failed = h.Number, false
	g.blank, g.head.Blank = g.head.Blank, false
	if h.Epoch > g.head.Epoch {
		g.head.Epoch, g.head.Boot, g.last = h.Epoch, g.boot, 0
	}
	return nil
}

// Welcome is the reply to the connection that Open has let in last, given the dirty bitmap.
func (g *Gate) Welcome(m DirtyBitmap) Welcome {
	return Welcome{Bitmap: m, CacheLost: g.CacheLost(), Extended: true, Generation: g.head.Generation, Last: g.last, Blank: g.blank}
}

// Completed notes an op that has succeeded, before it is answered.
func (g *Gate) Completed(h Hello, op *Op) {
	if h.Epoch == g.head.Epoch && h != g.erred {
		g.last = max(g.last, op.Number)
	}
}

// Failed notes an op that has failed. A write may include a flush, of the bitmap at least, and the device may have
// been reset. So the next resync compares what the replica has acknowledged, as after a crash.
func (g *Gate) Failed(h Hello, op *Op) {
	if op.Kind != Compare {
		g.last, g.erred = 0, h
	}
}

// Grown takes the geometry of a replica that has grown. The new range need not be zeros.
func (g *Gate) Grown(to Geometry) { g.head.Geometry, g.blank = to, false }

// CacheLost reports whether the replica may have lost what it had acknowledged to this very holder.
func (g *Gate) CacheLost() bool { return g.head.Boot != g.boot }

// LoseCache notes that what was not flushed may be gone, as after a loss of power.
func (g *Gate) LoseCache() { g.head.Boot, g.failed = "", true }

// Admits reports whether the connection with that hello may still write.
func (g *Gate) Admits(h Hello) bool { return h.Epoch == g.head.Epoch && h.Number == g.number }

// Supplies reports whether the primary of an epoch may repair from this replica, which the voters know with
// that generation. A donor is as in salvage.go.
func (g *Gate) Supplies(epoch, generation uint64, donor bool) bool {
	h := g.head
	// A new epoch does not count on writes that were never flushed, so a donor may have forgotten those.
	current := h.Epoch == epoch && !g.CacheLost() || donor && h.Epoch < epoch
	// A good replica without a generation was judged when it connected.
	restored := h.Generation < generation && (h.Generation != 0 || donor)
	return current && !restored
}

// Advance takes the generation and the format of an Advance, a Checkpoint or an Equal. What was written before
// has to be flushed, and the head has to be on the disk before the holder hears of it.
func (g *Gate) Advance(op *Op) {
	if op.Kind != Advance && !g.failed { // The holder has taken account of what the replica had forgotten.
		g.head.Boot = g.boot
	}
	if op.Generation > g.head.Generation || op.Generation == 0 {
		g.head.Resyncing = op.Kind == Checkpoint
	}
	g.head.Generation, g.head.Format = max(g.head.Generation, op.Generation), max(g.head.Format, op.Format)
}
