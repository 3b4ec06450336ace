package history

// This file has what a restore and a takeover need of a history.

// Why a restore pins points.
const (
	ReplacedByRestore = "a restore has replaced this state of the source"
	beingRestored     = "its restore is not complete"
)

// Check reads all blocks of a point that are in undo files.
func (h *History) Check(id string) error {
	points, err := h.loadChain(id)
	if err != nil {
		return err
	}
	return h.restore(points, func([]Extent) error { return nil })
}

// Revert gives the image the content of a point. Unlike RollBack, it fails rather than abandon the later points.
func (h *History) Revert(id string) error {
	points, err := h.loadChain(id)
	if err != nil {
		return err
	}
	return h.restore(points, h.Write)
}

// CommitReplaced makes the image a pinned point, as the state that a restore is about to replace, and returns its ID.
func (h *History) CommitReplaced(next Point) (id string, err error) {
	if last := h.unchangedLast(&next); last != nil {
		if last.Pinned == "" || last.isPinnedUntilRestored() {
			last.Pinned = ReplacedByRestore
		}
		return last.ID, h.Pin(last.ID, last.Pinned)
	}
	next.Pinned = ReplacedByRestore
	next.Replaced = true
	return next.ID, h.add(next)
}

// Hold pins a point until Release, so that an interrupted restore can be repeated.
func (h *History) Hold(id string) error {
	if i := h.position(id); i >= 0 && h.catalog.Points[i].Pinned != "" {
		return nil
	}
	return h.Pin(id, beingRestored)
}

// Release lets a point expire that the source has now, unless it is pinned for another reason.
func (h *History) Release(id string) error {
	if i := h.position(id); i < 0 || !h.catalog.Points[i].isPinnedUntilRestored() {
		return nil
	}
	return h.Pin(id, "")
}

func (p *Point) isPinnedUntilRestored() bool {
	return p.Pinned == beingRestored || p.Pinned == WrittenHere
}
