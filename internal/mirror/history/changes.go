package history

import "srr/internal/mirror"

// AttachExact is Attach that names blocks instead of their regions, where the undo files tell them.
func (h *History) AttachExact(since string, g mirror.Geometry) (*mirror.Attachment, error) {
	regions, err := h.Attach(since, g)
	if err != nil {
		return nil, err
	}
	a := &mirror.Attachment{Regions: regions, Zeroes: true}
	if blocks, isKnown := h.blocksSince(since, g); isKnown {
		a.Blocks = blocks
		clear(a.Regions)
	}
	return a, nil
}

// blocksSince returns the blocks in which the image may differ from a point with that geometry, whoever has written them.
func (h *History) blocksSince(id string, g mirror.Geometry) (blocks mirror.BlockSet, isKnown bool) {
	from := h.position(id)
	if from < 0 {
		return blocks, false
	}
	points := h.catalog.Points[from:]
	if first := points[0]; !first.isIntact() || first.Size != g.Size || first.Pad != g.Pad {
		return blocks, false
	}
	for _, p := range points {
		x, err := h.index(p)
		if err != nil { // Attach has dealt with it.
			return blocks, false
		}
		for off := range x.blocks() {
			if off < g.Size {
				blocks.Add(off, mirror.BlockSize)
			}
		}
	}
	return blocks, true
}
