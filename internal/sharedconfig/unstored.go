package sharedconfig

import (
	"slices"

	"srr/internal/sharedconfig/history"
)

// A member whose disk is full or read-only keeps the revisions that it could not store in memory. They are not its head,
// and it passes none of them on. They only tell it which of its definitions are outdated.

// storeFault is the subject of the fault of the history's directory.
const storeFault = "store"

// unstored is a batch that the disk has refused, with the state that it would have given.
type unstored struct {
	batch Batch
	view  *View
}

// Latest is View with the revisions that another member has and this one could not store. A revision that nobody else
// reports is left out, since its commit has failed.
func (r *Replica) Latest() *View {
	v, u := r.View(), r.unstored.Load()
	if u == nil || u.view.Trust == nil {
		return v
	}
	hasMore := func(s Status) bool { return s.Head != history.ID{} && v.Entry(s.Head) == nil }
	if slices.ContainsFunc(r.Statuses(), hasMore) {
		return u.view
	}
	return v
}

// Unwritable returns why this member cannot store a revision; empty if it can.
func (r *Replica) Unwritable() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.faults[storeFault]
}

// checkStore updates Unwritable. It writes to the disk only if that has failed, or looks as if it would.
func (r *Replica) checkStore() {
	if r.View().Head() == nil || r.Unwritable() == "" && r.store.looksWritable() {
		return
	}
	r.writing.Lock()
	defer r.writing.Unlock()
	r.setFault(storeFault, r.store.probe(r.store.refused))
}

// retryStore stores what the disk has refused. The members that have sent it may be gone by now.
func (r *Replica) retryStore() {
	r.checkStore()
	if u := r.unstored.Load(); u != nil && r.Unwritable() == "" && r.Latest() == u.view {
		_, _ = r.accept(u.batch) // an error is a fault again
	}
}

// wantedTexts returns documents that this member lacks, as many as one request may ask for.
func (r *Replica) wantedTexts() (ids []history.ID) {
	v := r.View()
	if u := r.unstored.Load(); u != nil {
		v = u.view
	}
	for id := range v.missingTexts() {
		if len(ids) < maxWanted {
			ids = append(ids, id)
		}
	}
	return ids
}
