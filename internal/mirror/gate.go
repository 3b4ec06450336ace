package mirror

import "fmt"

// Head is the metadata that a replica stores in front of its data.
type Head struct {
	Mirror string // identity of the mirror
	ID     string // identity of the replica
	Geometry
	Epoch uint64 // the highest lease epoch under which a primary has opened the replica
	// Boot is the host's boot ID when the replica first saw the epoch, or was last resynced. After a reboot, unflushed
	// writes are lost although the primary has received their acknowledgements.
	Boot string
	// Generation only rises; see generation.go. 0: it is unknown.
	Generation uint64 `json:",omitempty"`
	// Format only rises; see format.go. 0: it is format 1.
	Format int `json:",omitempty"`
	// Resyncing: a resync has begun and not completed, so the data are inconsistent.
	Resyncing bool `json:",omitempty"`
	// Restoring: the data are a part of a follower's point, and cannot even be accepted. Resyncing is set, too.
	Restoring bool `json:",omitempty"`
	// Follows: a follower process writes the data, which are consistent only together with its history. Resyncing is set, too.
	Follows bool `json:",omitempty"`
	// Blank: the replica was created as all zeros, and no primary has opened it since.
	Blank bool `json:",omitempty"`
	// Synced is the last op at which the replica was up to date; see rank.go. Zero: it is unknown.
	Synced Position `json:",omitzero"`
	// Sector is as in the Record.
	Sector int `json:",omitempty"`
	// Suspect is the evidence that the data were changed outside SRR, until the next generation; see Distrust.
	Suspect string `json:",omitempty"`
}

// Hello is the first message of a primary on a connection to a replica. Its field names are a wire format.
type Hello struct {
	Mirror, ID string
	Epoch      uint64 // of the primary's lease
	Number     uint64 // of the connection; a higher number supersedes a lower one
	// Size is the size of the disk, to which a smaller replica grows; 0: unknown.
	Size int64 `json:",omitempty"`
	// Key is the key of the block checksums: random, and the same for all replicas.
	Key [16]byte `json:",omitzero"`
}

// SupersededError reports that another node has become primary since.
type SupersededError struct{ Epoch uint64 }

func (e *SupersededError) Error() string {
	return fmt.Sprintf("another node has since become primary, with epoch %d", e.Epoch)
}

// Gate lets one connection at a time write to a replica: the newest connection of the newest primary.
//
// Invariants:
//   - The pair of head.Epoch and number rises with each admitted connection, so one that was superseded is never
//     admitted again.
//   - last counts only ops of the current epoch.
type Gate struct {
	head   Head
	boot   string // the host's current boot ID
	number uint64
	last   uint64 // as in Welcome
	blank  bool   // as in Welcome
	heir   bool   // as Welcome.Inherited
	erred  Hello  // the last connection on which the device has failed to change data
	failed bool   // a flush has failed on this connection, and the primary may never learn of it
}

// NewGate returns the gate of a replica with header h, on a host with the given boot ID.
func NewGate(h Head, boot string) *Gate { return &Gate{head: h, boot: boot} }

// Head returns the replica's current header.
func (g *Gate) Head() Head { return g.head }

// Open admits a connection and refuses the previous one from now on. Before the primary gets a reply, the previous
// connection's writes must have finished and the header must be on disk.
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
		g.head.Epoch, g.head.Boot, g.last, g.heir = h.Epoch, g.boot, 0, false
	}
	return nil
}

// Welcome returns the reply to the connection that Open admitted last, given the dirty bitmap.
func (g *Gate) Welcome(m DirtyBitmap) Welcome {
	return Welcome{
		Bitmap: m, CacheLost: g.CacheLost(), Extended: true, Generation: g.head.Generation, Last: g.last, Blank: g.blank, Inherited: g.heir,
	}
}

// Inherit records that the previous process had the device open until just now.
func (g *Gate) Inherit() { g.heir = true }

// Completed records a successful op. Call it before acknowledging the op.
func (g *Gate) Completed(h Hello, op *Op) {
	if h.Epoch == g.head.Epoch && h != g.erred {
		g.last = max(g.last, op.Number)
		g.heir = g.heir && g.last == 0
	}
}

// Failed notes an op that has failed. A write may include a flush, of the bitmap at least, and the device may have
// been reset. So the next resync compares what the replica has acknowledged, as after a crash.
func (g *Gate) Failed(h Hello, op *Op) {
	if op.Kind != Compare {
		g.last, g.erred, g.heir = 0, h, false
	}
}

// Grown sets the geometry of a replica that has grown. The new range need not be zeros.
func (g *Gate) Grown(to Geometry) { g.head.Geometry, g.blank = to, false }

// CacheLost reports whether the replica may have lost writes that it acknowledged to the current primary.
func (g *Gate) CacheLost() bool { return g.head.Boot != g.boot }

// LoseCache records that unflushed writes may be lost, as after a power failure.
func (g *Gate) LoseCache() { g.head.Boot, g.failed = "", true }

// Admits reports whether the connection with that hello may still write.
func (g *Gate) Admits(h Hello) bool { return h.Epoch == g.head.Epoch && h.Number == g.number }

// Supplies reports whether the primary of an epoch may repair from this replica, which the voters know with
// that generation. A donor is as in salvage.go.
func (g *Gate) Supplies(epoch, generation uint64, donor bool) bool {
	h := g.head
	// A new epoch does not rely on writes that were never flushed, so a donor may have lost them.
	current := h.Epoch == epoch && !g.CacheLost() || donor && h.Epoch < epoch
	// An up-to-date replica without a generation was checked when it connected, unless Distrust has taken that since.
	restored := h.Generation < generation && (h.Generation != 0 || donor || h.External())
	return current && !restored
}

// Advance stores the generation and the format of an Advance, Checkpoint or ResyncDone op. Earlier writes must be
// flushed, and the header must be on disk, before the op is acknowledged.
func (g *Gate) Advance(op *Op) {
	if op.Kind != Advance && !g.failed { // The primary has accounted for the writes that the replica lost.
		g.head.Boot = g.boot
	}
	if op.Generation > g.head.Generation || op.Generation == 0 {
		g.head.Resyncing = op.Kind == Checkpoint
		wasRestoring := g.head.Restoring && g.head.Resyncing
		g.head.Restoring = op.Restores || wasRestoring
	}
	if at := (Position{g.head.Epoch, op.Number}); op.Kind != Checkpoint && op.Generation != 0 && at.compare(g.head.Synced) > 0 {
		g.head.Synced = at
	}
	if op.Generation != 0 {
		g.head.Suspect = ""
	}
	g.head.Generation, g.head.Format = max(g.head.Generation, op.Generation), max(g.head.Format, op.Format)
}
