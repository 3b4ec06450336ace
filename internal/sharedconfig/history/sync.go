package history

// Have describes the log to another member: its tips, and ever sparser ancestors of each. From these the other finds a
// recent common revision even if it knows no tip.
func (l *Log) Have() (ids []ID) {
	for _, e := range l.Tips() {
		for gap := 1; e != nil; gap *= 2 {
			ids = append(ids, e.ID)
			for i := 0; i < gap && e != nil; i++ {
				e = e.base
			}
		}
	}
	return ids
}

// Missing returns the revisions that a member with these IDs lacks, parents first. It stops after MaxRevision bytes;
// the member then asks again. With upTo, only that revision and its ancestors are considered.
func (l *Log) Missing(have []ID, upTo *Entry) (batch []Signed) {
	known, size := l.ancestors(have...), 0
	var wanted map[ID]bool
	if upTo != nil {
		wanted = l.ancestors(upTo.ID)
	}
	for _, e := range l.entries {
		if known[e.ID] || upTo != nil && !wanted[e.ID] {
			continue
		}
		batch, size = append(batch, e.Signed), size+len(e.Signed.Body)
		if size >= MaxRevision {
			break
		}
	}
	return batch
}
