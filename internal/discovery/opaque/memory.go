package opaque

import "maps"

// compactLimit entries are cheap to copy.
const compactLimit = 4096

// compact gives memory back that only a time of many changes needed: each version of a record
// is an LSA of its own until it is flushed, and a map keeps the room for as many entries as it
// ever had.
func (c *Core) compact() {
	d, r, o := c.db, c.ring, c.outbox
	d.lsas, d.leaving = compacted(d.lsas), compacted(d.leaving)
	r.held, r.copies, r.freed = compacted(r.held), compacted(r.copies), compacted(r.freed)
	o.current, o.asked, o.flushes = compacted(o.current), compacted(o.asked), compacted(o.flushes)
}

// compacted returns a map with the same entries, and room for few more if there are few.
func compacted[M ~map[K]V, K comparable, V any](m M) M {
	if len(m) > compactLimit {
		return m
	}
	fresh := make(M, len(m))
	maps.Copy(fresh, m)
	return fresh
}
