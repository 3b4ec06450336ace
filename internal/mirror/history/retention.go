package history

import (
	"errors"
	"maps"
	"slices"
	"time"
)

const (
	// denseFor is the time for which one point is kept of each minute. Of older ones, one is kept of each hour.
	denseFor = time.Hour
	// maxUnrecorded limits the points that are kept because the source may offer them.
	maxUnrecorded = 100
	// mergeStep is the most that one step of a merge copies.
	mergeStep = 8 << 20
)

// merge is the removal of a point, whose blocks the previous undo file takes over.
type merge struct {
	id     string
	chunks []int64 // that are left
}

var errOpen = errors.New("that point is open")

// Drop has the next calls of Prune remove a point.
func (h *History) Drop(id string) error {
	i := h.position(id)
	switch {
	case i < 0:
		return errUnknown(id)
	case id == h.viewed:
		return errOpen
	}
	p := h.catalog.Points[i]
	p.Pinned = ""
	p.Dropped = p != h.last() // which only loses its pin
	return h.catalog.store(h.files)
}

// DropOnly removes the only point at once. The image then takes writes without any room, as during the first copy, and
// has no valid state until the next point.
func (h *History) DropOnly(id string) error {
	switch {
	case h.position(id) < 0:
		return errUnknown(id)
	case id == h.viewed:
		return errOpen
	case len(h.catalog.Points) > 1:
		return errors.New("that is not the only point")
	}
	h.catalog.Points = nil
	clear(h.indexes)
	if err := h.advance(); err != nil { // A restored catalog would still list the point.
		return err
	}
	return h.removeUnlisted()
}

// expired returns the position of the oldest point that need not be kept, or -1. Ages count from the last point, so nothing
// expires while no points arrive. Of each period the first point is kept, so that later ones cannot displace it.
func (h *History) expired(keep time.Duration) int {
	points := h.catalog.Points
	if len(points) == 0 {
		return -1
	}
	newest := points[len(points)-1].Received
	offered := max(h.position(h.catalog.Recorded), len(points)-maxUnrecorded)
	for i, p := range points {
		if p == h.last() || p.Pinned != "" || p.ID == h.viewed {
			continue
		}
		period := time.Minute
		if newest.Sub(p.Received) > denseFor {
			period = time.Hour
		}
		isRedundant := i > 0 && points[i-1].isIntact() && points[i-1].Received.Truncate(period).Equal(p.Received.Truncate(period))
		// A point is the state of the disk until the next one.
		isTooOld := i+1 < len(points) && newest.Sub(points[i+1].Received) >= keep
		if p.Dropped || i < offered && (isRedundant || isTooOld) {
			return i
		}
	}
	return -1
}

// Prune takes one step toward keeping only the points of a period, and reports whether there may be more to do.
func (h *History) Prune(keep time.Duration) (more bool, err error) {
	i := h.expired(keep)
	if i < 0 {
		h.releaseIndexes()
		return false, nil
	}
	p := h.catalog.Points[i]
	if i > 0 && !h.catalog.Points[i-1].Damaged {
		complete, err := h.mergeInto(h.catalog.Points[i-1], p)
		if errors.Is(err, ErrDamaged) { // The next step need not merge.
			return true, nil
		}
		if err != nil || !complete {
			return err == nil, err
		}
	}
	h.catalog.Points = slices.Delete(h.catalog.Points, i, i+1)
	delete(h.indexes, p.ID)
	if err := h.catalog.store(h.files); err != nil {
		return false, err
	}
	return true, h.removeUnlisted()
}

// mergeInto appends some blocks of a point's undo file to the previous one, which lacks them.
func (h *History) mergeInto(previous, p *Point) (complete bool, err error) {
	from, err := h.index(p)
	if err != nil {
		return false, err
	}
	to, err := h.index(previous)
	if err != nil {
		return false, err
	}
	if h.merge == nil || h.merge.id != p.ID {
		h.merge = &merge{id: p.ID, chunks: slices.Sorted(maps.Keys(from.chunks))}
	}
	left := h.merge.chunks
	var records recordWriter
	for ; len(left) > 0 && len(records.out) < mergeStep; left = left[1:] {
		for _, off := range slices.DeleteFunc(from.blocksIn(left[0]), to.has) {
			at, _ := from.find(off)
			stored, err := h.readStored(p, at)
			if err != nil {
				return false, err
			}
			records.addStored(off, stored)
		}
	}
	if err := h.append(previous, records.bytes()); err != nil {
		return false, err
	}
	h.merge.chunks = left
	if len(left) == 0 {
		h.merge = nil
	}
	return len(left) == 0, nil
}

// releaseIndexes frees the memory of the indexes that neither writes nor the open point need.
func (h *History) releaseIndexes() {
	needed := h.position(h.viewed)
	if needed < 0 {
		needed = max(len(h.catalog.Points)-1, 0)
	}
	for _, p := range h.catalog.Points[:needed] {
		delete(h.indexes, p.ID)
	}
}
