package history

import (
	"bytes"
	"errors"
	"slices"

	"srr/internal/mirror"
)

// Repair is Write for blocks that a verification has found to differ from the source, although nobody has written them.
// It first marks the points that have their present content as suspect. Blocks that do not differ mark nothing.
//
// Those points keep that content, and stay readable. The corrupt side may be the source, and a source must have no way to
// change a point or to make it useless.
func (h *History) Repair(extents []Extent) error {
	if err := h.markSuspect(h.differing(extents)); err != nil {
		return err
	}
	return h.Write(extents)
}

// differing returns the offsets of the blocks that the image has with other content, or cannot read.
func (h *History) differing(extents []Extent) (offsets []int64) {
	present := make([]byte, mirror.BlockSize)
	for _, e := range extents {
		for off, block := range e.blocks() {
			if h.ReadImage(present, off) != nil || !bytes.Equal(present, block) {
				offsets = append(offsets, off)
			}
		}
	}
	return offsets
}

// markSuspect marks the points that read any of these blocks from the image.
func (h *History) markSuspect(offsets []int64) error {
	isChanged := false
	for _, p := range slices.Backward(h.catalog.Points) {
		if len(offsets) == 0 || p.Damaged {
			break
		}
		x, err := h.index(p)
		if MustReopen(err) && !errors.Is(err, ErrDamaged) {
			return err
		}
		if err == nil { // An unreadable file counts as having none of them.
			offsets = slices.DeleteFunc(offsets, x.has)
		}
		if len(offsets) > 0 && slices.Min(offsets) < p.Size && !p.Suspect {
			p.Suspect = true
			isChanged = true
		}
	}
	if !isChanged {
		return nil
	}
	return h.catalog.store(h.files)
}
