package history

import "errors"

// In a takeover, applications on the follower write to the image itself, after Revert has given it the content of a point. Those are
// ordinary writes, so all points stay valid. Seal makes the result a pinned point, at the end or after a crash.

// formatUnsealed is that of a catalog with Unsealed. Version 1.1.0 must not open it, since its feed would overwrite the image.
const formatUnsealed = 2

// WrittenHere is why the result of a takeover is pinned.
const WrittenHere = "it has the writes of this host"

var errUnsealed = errors.New("the device has writes of this host that are not in a point yet")

// WriteLocal durably writes extents that do not overlap. base is the point on which the applications run.
func (h *History) WriteLocal(base *Point, extents []Extent) error {
	if h.catalog.Unsealed == nil {
		if err := h.image.Flush(); err != nil { // The image counts as consistent from now on.
			return err
		}
		if err := h.ContinueFrom(base.ID); err != nil {
			return err
		}
		h.catalog.Unsealed = &basePoint{ID: base.ID, Size: base.Size, Pad: base.Pad}
		h.catalog.Format = formatUnsealed
		if err := h.advance(); err != nil {
			return err
		}
	}
	if err := h.write(extents); err != nil {
		return err
	}
	return h.image.Flush()
}

// basePoint is the point on which a takeover runs.
type basePoint struct {
	ID   string `json:"id"`
	Size int64  `json:"size"`
	Pad  int64  `json:"pad,omitempty"`
}

// Seal makes the writes of a takeover a pinned point with the ID and the times of next. Without such writes it does nothing.
func (h *History) Seal(next Point) error {
	base := h.catalog.Unsealed
	if base == nil {
		return nil
	}
	next.Base = base.ID
	next.Size = base.Size
	next.Pad = base.Pad
	next.Pinned = WrittenHere
	h.catalog.Unsealed = nil
	h.catalog.Format = format
	return h.add(next)
}
