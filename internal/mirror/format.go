package mirror

import "errors"

// A mirror has one of two on-disk formats. Versions without generations can use format 1, and erase the
// generation when they write a header, so a missing one proves nothing there. They cannot open format 2.
//
// An upgrade is a change of the record. Each replica then converts its header together with its next
// generation, so an outdated one converts when its resync completes, and no step needs all of them at once.

// LatestFormat is the on-disk format of new mirrors, and the one that Upgrade leads to.
const LatestFormat = 2

var errOldVersion = errors.New("its mirror process is of a version that cannot use the format of this mirror: upgrade SRR there")

// Format is the on-disk format that the replicas have, or get with their next generation.
func (r *Record) Format() int {
	if r.Upgraded != 0 {
		return LatestFormat
	}
	return 1
}

// Upgrade changes the mirror to the latest format. Every node with a replica has to support that.
func (r *Record) Upgrade() {
	if r.Upgraded != 0 {
		return
	}
	for _, c := range r.Copies {
		r.Upgraded = max(r.Upgraded, c.Generation)
	}
	r.Upgraded++
}

// converted reports whether the voters know that a replica has reached a generation after the upgrade.
func (r *Record) converted(c *Replica) bool { return r.Upgraded != 0 && c.Generation >= r.Upgraded }

// HeadFormat is Format as encoded in a header or an op, where 0 stands for format 1.
func (r *Record) HeadFormat() int {
	if r.Upgraded != 0 {
		return LatestFormat
	}
	return 0
}

// NewHead is the header of a replica that is being created.
func (r *Record) NewHead(c *Replica, g Geometry) Head {
	g.Pad = r.Pad
	return Head{Mirror: r.Mirror, ID: c.ID, Geometry: g, Generation: 1, Format: r.HeadFormat(), Sector: r.Sector}
}

// convert raises the generation without waiting for a write.
func (h *Primary) convert() {
	h.generation = max(h.generation, h.record.Upgraded)
	h.changed, h.advanced = true, false
}

// unconverted reports whether an upgrade was made while the disk was stopped, or was interrupted.
func (r *Record) unconverted() bool {
	for i := range r.Copies {
		if c := &r.Copies[i]; r.Upgraded != 0 && c.Good && !r.converted(c) {
			return true
		}
	}
	return false
}
