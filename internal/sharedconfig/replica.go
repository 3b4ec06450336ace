// Package sharedconfig stores and replicates the history of a shared cluster, and commits revisions. Servers and witnesses
// both run it. The rules are in package history; failover never depends on either.
package sharedconfig

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/base/longlock"
	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/sharedconfig/authority"
	"srr/internal/sharedconfig/history"
)

// Options configure a Replica. Its functions are called from any goroutine.
type Options struct {
	PKI       string // paths.pki
	Name      string
	Witness   bool // a witness gets no documents
	Identity  *identity.Store
	Network   sockets.Dialer
	SinceBoot func() time.Duration
	// Seeds returns the members to ask until this one has a history.
	Seeds func() []history.Member
	// State returns this member's state for the others. The Replica fills in what it knows itself.
	State func() State
	// HasCA reports whether this server has the key of the issuing CA. It may read the disk. It is nil on a witness.
	HasCA func() bool
	// Validate checks a proposal against this server. It is nil on a witness.
	Validate func(context.Context, *View, *Proposal) Verdict
	// Local returns the definitions in the files of this server, as documents. It is nil on a witness.
	Local func() (map[string]string, error)
	// Changed is called after a change of the View or of a Status. It must not block.
	Changed func()
	// Reserved is called before this server agrees to a commit. It is nil on a witness.
	Reserved func()
	Log      *slog.Logger
}

// Replica is this member's copy of the history. It is safe for concurrent use.
type Replica struct {
	opt      Options
	view     atomic.Pointer[View]
	unstored atomic.Pointer[unstored] // nil: no committed batch waits for the disk

	writing   longlock.Mutex // held from reading the view until its successor is stored
	store     *store
	expected  Anchor
	installed []byte // the trust that the PKI directory has, encoded

	mu          sync.Mutex
	reservation history.Reservation
	links       map[string]*link // by member
	faults      map[string]string

	wake   chan struct{}
	guests chan struct{} // limits the concurrent requests without a certificate
}

// View is the shared state at one moment. It is immutable.
type View struct {
	*history.Log
	// Trust is in force on this member. It is nil until the member has a history, and a new member until that has
	// admitted it. All other fields are valid only with it.
	Trust *history.Trust
	// Documents are those of the head, by name; nil while any is missing, and on a witness.
	Documents map[string]string
	// Branches are the tips of a history that has diverged; nil if it has not.
	Branches []*history.Entry
	// Removed: this member's key is revoked.
	Removed bool

	texts map[history.ID]string
}

// DocumentsAt returns the documents after a revision, by name.
func (v *View) DocumentsAt(e *history.Entry) (map[string]string, error) {
	docs := map[string]string{}
	for name, id := range e.Manifest() {
		docs[name] = v.texts[id]
		if docs[name] == "" {
			return nil, fmt.Errorf("this node has not received %s of revision %d yet", name, e.Number)
		}
	}
	return docs, nil
}

// lags reports whether a member with this head lacks a revision of its branch.
func (v *View) lags(head history.ID) bool {
	e := v.Entry(head)
	return head == history.ID{} || e != nil && !slices.Contains(v.Tips(), e)
}

// Text returns a document by its ID; empty if this member lacks it.
func (v *View) Text(id history.ID) string { return v.texts[id] }

// missingTexts returns the documents that any revision names, and that this member lacks.
func (v *View) missingTexts() map[history.ID]bool {
	missing := map[history.ID]bool{}
	for _, e := range v.Entries() {
		for _, id := range e.Documents {
			if id != (history.ID{}) && v.texts[id] == "" {
				missing[id] = true
			}
		}
	}
	return missing
}

// LastComplete returns the latest of a revision and its bases whose documents this member has; nil if there is none. Any
// later one may be lost with the only server that had its documents.
func (v *View) LastComplete(e *history.Entry) (complete *history.Entry) {
	missing := map[string]bool{}
	for _, next := range e.Branch(nil) {
		for name, id := range next.Documents {
			delete(missing, name)
			if id != (history.ID{}) && v.texts[id] == "" {
				missing[name] = true
			}
		}
		if len(missing) == 0 {
			complete = next
		}
	}
	return complete
}

// Available returns the documents of LastComplete.
func (v *View) Available(e *history.Entry) map[string]string {
	docs, _ := v.DocumentsAt(v.LastComplete(e)) // they are complete
	return docs
}

// Archive returns all revisions and the documents of the head, for a backup.
func (v *View) Archive() (b Batch) {
	for _, e := range v.Entries() {
		b.Revisions = append(b.Revisions, e.Signed)
	}
	b.Texts = slices.Sorted(maps.Values(v.Documents))
	return b
}

// Open reads the stored history. It always succeeds: a damaged part is a fault, and is fetched again from the others.
func Open(opt Options) *Replica {
	r := &Replica{opt: opt, store: newStore(opt.PKI), links: map[string]*link{}, faults: map[string]string{}, wake: make(chan struct{}, 1), guests: make(chan struct{}, 2)}
	batches, err := r.store.load()
	texts := map[history.ID]string{}
	for _, b := range batches {
		for _, text := range b.Texts {
			texts[history.Hash(text)] = text
		}
	}
	r.expected, _ = readAnchor(opt.PKI) // install writes a missing one
	log, rejected := r.store.replay(batches, r.expected.Root)
	if err = errors.Join(err, rejected); err != nil {
		opt.Log.Error("a part of the stored history is damaged; it is fetched again from the other members", "err", err)
		r.expected.Head = r.store.lastHead // An older trust must not come back into force meanwhile.
	}
	r.publish(log, texts)
	return r
}

// View returns the current state.
func (r *Replica) View() *View { return r.view.Load() }

// accept stores what is valid and new in a batch, and brings it into force. It returns the first rejection, or an error
// of the disk, after which nothing has changed.
func (r *Replica) accept(b Batch, is standing) (added bool, err error) {
	if len(b.Revisions)+len(b.Texts) == 0 {
		return false, nil
	}
	r.writing.Lock()
	defer r.writing.Unlock()
	old := r.View()
	log, revisions, rejected := old.Add(b.Revisions, r.trustRoot)
	news, texts := Batch{Revisions: revisions}, old.texts
	if u := r.unstored.Load(); u != nil {
		b.Texts = slices.Concat(b.Texts, u.batch.Texts)
	}
	if !r.opt.Witness && len(b.Texts) > 0 {
		texts = maps.Clone(texts)
		missing := (&View{Log: log, texts: texts}).missingTexts()
		for _, text := range b.Texts {
			if id := history.Hash(text); missing[id] && texts[id] == "" {
				texts[id], news.Texts = text, append(news.Texts, text)
			}
		}
	}
	if len(news.Revisions)+len(news.Texts) == 0 {
		return false, rejected
	}
	err = r.store.append(news, log.Head().ID)
	r.setFault(storeFault, err)
	if err != nil {
		if is == committed {
			r.unstored.Store(&unstored{news, r.newView(log, texts)})
		}
		r.opt.Changed()
		return false, err
	}
	r.unstored.Store(nil)
	r.publish(log, texts)
	return true, rejected
}

// trustRoot accepts the root that the anchor names. A member from before the opt-in relies on its CA.
func (r *Replica) trustRoot(s history.Signed) bool {
	if r.expected.Root != (history.ID{}) {
		return s.ID() == r.expected.Root
	}
	return authority.VerifyRoot(r.opt.PKI, s.Message(), s.Signature)
}

func (r *Replica) publish(log *history.Log, texts map[history.ID]string) {
	v := r.newView(log, texts)
	r.view.Store(v)
	r.install(v)
	r.Wake()
	r.opt.Changed()
}

func (r *Replica) newView(log *history.Log, texts map[history.ID]string) *View {
	v := &View{Log: log, texts: texts}
	quarantined := slices.ContainsFunc(log.Quarantined(), func(e *history.Entry) bool { return e.ID == r.expected.Head })
	if log.Head() != nil && (r.expected.Head == history.ID{} || log.Entry(r.expected.Head) != nil || quarantined) {
		v.Trust = log.Trust(log.Head())
		if tips := log.Tips(); len(tips) > 1 {
			v.Branches = tips
		}
		if own, ok := r.opt.Identity.OwnPin(); ok {
			v.Removed = log.Revocation(own.TLSKey) != nil
		}
		if !r.opt.Witness {
			v.Documents, _ = v.DocumentsAt(log.Head())
		}
	}
	return v
}

// install brings the pinned keys and the CAs into force. The caller holds writing. Run repeats it after a failure.
func (r *Replica) install(v *View) {
	if v.Trust == nil {
		return
	}
	if r.expected.Root == (history.ID{}) { // After a rotation, no accepted CA vouches for the root any more.
		anchor := Anchor{Root: v.Entries()[0].ID}
		err := WriteAnchor(r.opt.PKI, anchor)
		r.setFault("anchor", err)
		if err == nil {
			r.expected.Root = anchor.Root
		}
	}
	cas, pins := CAs(v.Trust), Pins(v.Trust, v.Revoked())
	state := fmt.Append(nil, cas, pins)
	if bytes.Equal(state, r.installed) {
		return
	}
	err := authority.Install(r.opt.PKI, cas, pins)
	if err == nil {
		err = r.opt.Identity.Reload()
	}
	r.setFault("keys", err)
	if err == nil {
		r.installed = state
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.links { // They were verified under the former keys.
		l.closeIdle()
	}
}

// CAs converts a trust for package authority.
func CAs(t *history.Trust) authority.CAs {
	return authority.CAs{Issuer: t.Authority.Issuer, Accepted: t.Authority.Accepted}
}

// Pins returns the keys that authenticate the members, and those that are revoked.
func Pins(t *history.Trust, revoked []history.Member) (p identity.Pins) {
	pin := func(m *history.Member) identity.Pin {
		return identity.Pin{Name: m.Name, RouterID: m.RouterID, TLSKey: m.TLSKey, RecordKey: m.RecordKey}
	}
	for i := range t.Members {
		if !t.Members[i].Vacant() {
			p.Members = append(p.Members, pin(&t.Members[i]))
		}
	}
	for i := range revoked {
		p.Removed = append(p.Removed, pin(&revoked[i]))
	}
	return p
}

func (r *Replica) setFault(subject string, err error) {
	r.mu.Lock()
	was := r.faults[subject]
	delete(r.faults, subject)
	if err != nil {
		r.faults[subject] = err.Error()
	}
	changed := was != r.faults[subject]
	r.mu.Unlock()
	if changed {
		r.opt.Changed()
	}
}

// Faults returns why this member cannot store the history, or cannot bring its keys into force.
func (r *Replica) Faults() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Values(r.faults))
}
