package sharedconfig

import "srr/internal/sharedconfig/history"

// A member whose disk is full or read-only keeps the revisions that it could not store in memory. They are not its head,
// and it passes none of them on. They only tell it which of its definitions are outdated.

// storeFault is the subject of the fault of the history's directory.
const storeFault = "store"

// standing tells whether a batch counts if this member cannot store it.
type standing int

const (
	proposed  standing = iota // its commit is in progress, and may fail; otherwise it arrives again
	committed                 // another member has stored it
)

// standing returns that of a request's batch. Only a commit sends what the sender has not stored.
func (e *exchange) standing() standing {
	if e.Release != "" {
		return proposed
	}
	return committed
}

// unstored is a committed batch that the disk has refused, with the state that it would have given.
type unstored struct {
	batch Batch
	view  *View
}

// Latest is View with the revisions that another member has and this one could not store.
func (r *Replica) Latest() *View {
	if u := r.unstored.Load(); u != nil && u.view.Trust != nil {
		return u.view
	}
	return r.View()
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
	if u := r.unstored.Load(); u != nil && r.Unwritable() == "" {
		_, _ = r.accept(u.batch, committed) // an error is a fault again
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
