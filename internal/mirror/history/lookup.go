package history

import (
	"cmp"
	"fmt"
)

// lookup merges the indexes of a chain, which is a point and the later ones, so that a read need not ask each of them.
// It never includes the last point, whose undo file grows with each write.
type lookup struct {
	merged int               // how many points of the chain it includes
	chunks map[int64][]share // the shares of a chunk are disjoint
}

// share is the blocks of a chunk that are read from the undo file of one point.
type share struct {
	point  *Point
	blocks uint64
}

// add gives a point those blocks of an index that no point has yet.
func (l *lookup) add(p *Point, x *index) {
	for chunk := range x.chunks {
		blocks := x.maskOf(chunk)
		for _, s := range l.chunks[chunk] {
			blocks &^= s.blocks
		}
		if blocks != 0 {
			l.chunks[chunk] = append(l.chunks[chunk], share{point: p, blocks: blocks})
		}
	}
}

// find returns the point whose undo file has a block, or nil.
func (l *lookup) find(off int64) *Point {
	chunk, bit := bitOf(off)
	for _, s := range l.chunks[chunk] {
		if s.blocks&bit != 0 {
			return s.point
		}
	}
	return nil
}

// handOver gives the previous point the blocks of p, whose index is x.
func (l *lookup) handOver(previous, p *Point, x *index) {
	for chunk := range x.chunks {
		for i := range l.chunks[chunk] {
			if s := &l.chunks[chunk][i]; s.point == p {
				s.point = previous
			}
		}
	}
	l.add(previous, x)
}

// removeFromLookups precedes the removal of the point at a position, after its merge into the previous one.
func (h *History) removeFromLookups(i int) {
	points := h.catalog.Points
	for id, l := range h.lookups {
		from := h.position(id)
		switch {
		case from == i || points[from].Damaged:
			delete(h.lookups, id)
		case from < i && i <= from+l.merged:
			l.handOver(points[i-1], points[i], h.indexes[points[i].ID])
			if i < from+l.merged {
				l.merged--
			}
		}
	}
}

// Prepare takes one step toward quick reads of a point, and reports whether there is more to do. Other calls may come
// between the steps, and a read takes those that are left. The result is kept for the point of View.
func (h *History) Prepare(id string) (more bool, err error) {
	points, err := h.chain(id)
	if err != nil {
		return false, err
	}
	next := points[h.lookupOf(id).merged]
	if h.indexes[next.ID] == nil && next.Length-next.Index.Covers > indexStep {
		more, err = h.extendIndexFile(next)
	}
	if more || MustReopen(err) {
		return more, err
	}
	return h.mergeNext(points)
}

func (h *History) lookupOf(id string) *lookup {
	if h.lookups[id] == nil {
		h.lookups[id] = &lookup{chunks: map[int64][]share{}}
	}
	return h.lookups[id]
}

// mergeNext loads the next index of a chain, and reports whether there is another.
func (h *History) mergeNext(points []*Point) (more bool, err error) {
	l := h.lookupOf(points[0].ID)
	x, err := h.index(points[l.merged])
	if err != nil || l.merged == len(points)-1 {
		return false, err
	}
	l.add(points[l.merged], x)
	l.merged++
	return true, nil
}

// chain returns an intact point and the later ones.
func (h *History) chain(id string) ([]*Point, error) {
	from := h.position(id)
	if from < 0 {
		return nil, errUnknown(id)
	}
	if !h.catalog.Points[from].isIntact() {
		return nil, fmt.Errorf("%w at the point %s or after it", ErrDamaged, id)
	}
	return h.catalog.Points[from:], nil
}

// loadChain is chain with all indexes loaded and merged.
func (h *History) loadChain(id string) ([]*Point, error) {
	points, err := h.chain(id)
	for more := err == nil; more; {
		more, err = h.mergeNext(points)
	}
	return points, err
}

// locate returns the first undo file of a loaded chain that has a block, and where; nil: the block is in the image.
func (h *History) locate(points []*Point, off int64) (p *Point, at int64) {
	p = cmp.Or(h.lookups[points[0].ID].find(off), points[len(points)-1])
	at, found := h.indexes[p.ID].find(off)
	if !found {
		return nil, 0
	}
	return p, at
}
