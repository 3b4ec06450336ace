package mirror

// A mirror with external metadata keeps each replica's header on another device or in a file, so that its data begin at
// the first byte of the device. Such a mirror can adopt a device with existing data, and keeps the sector size and the
// exact size of that. The protocol still works in whole blocks; see Geometry.Pad.

// SectorSize is the smallest sector of a disk.
const SectorSize = 512

// External reports whether the mirror has external metadata.
func (r *Record) External() bool { return r.Sector != 0 }

// External reports whether the header is external metadata.
func (h *Head) External() bool { return h.Sector != 0 }

// Usable is the size of the disk as applications see it.
func (r *Record) Usable() int64 { return r.Size - r.Pad }

// Usable is the size of the disk as applications see it.
func (g Geometry) Usable() int64 { return g.Size - g.Pad }

// Externalize turns the record of a new mirror into one with external metadata, and exactly that size.
func (r *Record) Externalize(size int64, sector int) {
	r.Pad = -size & (BlockSize - 1)
	r.Size = size + r.Pad
	r.Sector = sector
	r.Upgrade()
	for i := range r.Copies {
		if c := &r.Copies[i]; c.Good {
			c.Generation = 1 // as in NewHead, so that Distrust has an effect from the start
		}
	}
}

// envelope is the encoding of a record with external metadata. Versions that would write a header over the data of such
// a mirror find no replicas in it, and refuse it as invalid.
type envelope struct {
	Wrapped *Record `json:"external"`
}

// Distrust returns the header of a replica whose data were changed outside SRR. It loses its generation, and so is stale
// like a restored snapshot: it gets a full resync, and becomes a source only if an operator accepts it.
func (h Head) Distrust(evidence string) Head {
	h.Generation, h.Synced, h.Suspect = 0, Position{}, evidence
	return h
}
