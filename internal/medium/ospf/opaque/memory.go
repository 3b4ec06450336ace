package opaque

import "maps"

// compactLimit is the largest map that is cheap to copy.
const compactLimit = 4096

// compact releases the memory that a burst of changes needed: each version of a record is a separate LSA until it is
// flushed, and Go maps never shrink.
func (c *Core) compact() {
	d, r, o := c.db, c.ring, c.outbox
	d.lsas, d.leaving = compacted(d.lsas), compacted(d.leaving)
	r.held, r.copies, r.freed = compacted(r.held), compacted(r.copies), compacted(r.freed)
	o.current, o.asked, o.flushes = compacted(o.current), compacted(o.asked), compacted(o.flushes)
}

// compacted returns a right-sized copy of a small map, and a large map as it is.
func compacted[M ~map[K]V, K comparable, V any](m M) M {
	if len(m) > compactLimit {
		return m
	}
	fresh := make(M, len(m))
	maps.Copy(fresh, m)
	return fresh
}
