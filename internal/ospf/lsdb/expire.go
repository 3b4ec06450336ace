package lsdb

import "time"

// Linger is how long a routing daemon commonly keeps an LSA of age MaxAge before
// its link-state ID is free again (FRR: 60 s).
const Linger = 60 * time.Second

// Expire reports the LSAs that reached MaxAge since the last call, as Expired, and removes those that have been of that
// age for linger (RFC 2328, section 14). The changes are in the order of the keys. It scans every LSA: call it at most
// once a second.
func (d *DB) Expire(now, linger time.Duration) []Change {
	var changes []Change
	var gone []*Entry
	for e := range d.All() {
		at, ends := e.expires()
		if !ends || now < at {
			continue
		}
		if now >= at+linger {
			gone = append(gone, e)
			changes = append(changes, Change{Kind: Removed, Old: e})
			continue
		}
		if !d.bucket(e.Key.bucket()).markReported(e) {
			changes = append(changes, Change{Kind: Expired, Old: e, New: e})
		}
	}
	for _, e := range gone {
		d.remove(e)
	}
	return changes
}
