package votes

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"srr/internal/lease"
)

// Store is what is needed of journal.Store: Put keeps all of a batch or nothing, batches become
// durable in their order, and the channel is closed when this one is.
type Store interface {
	Put(batch map[string]json.RawMessage) <-chan struct{}
}

// prefix is that of all keys in the store. The head has it alone, each entry with its service.
const prefix = "lease/"

// asidePrefix is that of votes that no longer count: "damaged/STATE/lease/SERVICE", where STATE is the
// voter that replaced them. They may hold the only record of which replicas of a mirror are current.
const asidePrefix = "damaged/"

// ErrLaterFormat means that the votes were written by a later version.
var ErrLaterFormat = errors.New("a later version of srrd wrote these votes")

// CheckFormat returns ErrLaterFormat if this version must not touch what a store holds: a value begins with
// a higher format number, or a key is of the form "lease2/SERVICE".
func CheckFormat(found map[string]json.RawMessage) error {
	format := new(lease.Head).Encode(nil)[0]
	for key, v := range found {
		var b []byte
		if strings.HasPrefix(key, "lease") && (!strings.HasPrefix(key, prefix) || json.Unmarshal(v, &b) == nil && len(b) > 0 && b[0] > format) {
			return ErrLaterFormat
		}
	}
	return nil
}

// DurableVoter is the voter of this node, with its disk. It is safe for concurrent use.
type DurableVoter struct {
	store Store
	file  []lease.Member
	clock func() time.Duration
	log   *slog.Logger

	mu      sync.Mutex
	voter   *lease.Voter
	durable <-chan struct{} // closed when all that it has said is on the disk
	fault   string          // see SetWriteFault
}

// DurableVoterOptions are what a voter needs.
type DurableVoterOptions struct {
	Store Store
	Found map[string]json.RawMessage // what the store had when it was opened; CheckFormat has accepted it
	// Damaged: an old value may have come back. Then nothing counts.
	Damaged bool
	File    []lease.Member       // who founds the first set
	Clock   func() time.Duration // it may be slow, and must not be fast
	Log     *slog.Logger
}

// NewDurableVoter goes on with what the store has. If that is nothing, or cannot be trusted, it is a
// new voter, which others have to let in.
func NewDurableVoter(o DurableVoterOptions) *DurableVoter {
	k := &DurableVoter{store: o.Store, file: o.File, clock: o.Clock, log: o.Log}
	head, entries, err := load(o.Found)
	if err == nil && o.Damaged && head.StorageID != (lease.StorageID{}) {
		err = errDamaged
	}
	if err != nil || head.StorageID == (lease.StorageID{}) {
		k.renew(err, o.Found)
		return k
	}
	k.voter = lease.NewVoter(k.clock(), head, entries, k.file)
	k.durable = k.store.Put(nil)
	return k
}

var (
	errDamaged  = errors.New("its file was damaged")
	errOutdated = errors.New("it was restored from an old backup")
)

// renew begins as a voter that nobody knows. What there was is kept aside.
func (k *DurableVoter) renew(why error, old map[string]json.RawMessage) {
	if why != nil {
		k.log.Error("the voter on this node has lost what it promised (its voting state): readmit it with srrctl quorum replace", "err", why)
	}
	head := lease.Head{}
	_, _ = rand.Read(head.StorageID[:]) // it never fails
	batch := map[string]json.RawMessage{}
	for key, v := range old {
		if strings.HasPrefix(key, prefix) {
			batch[key], batch[fmt.Sprintf("%s%x/%s", asidePrefix, head.StorageID[:], key)] = nil, v
		}
	}
	batch[prefix] = value(head.Encode(nil))
	k.voter = lease.NewVoter(k.clock(), head, nil, k.file)
	k.durable = k.store.Put(batch)
}

// value is how something encoded stands in the store, which takes JSON.
func value(encoded []byte) json.RawMessage {
	b, _ := json.Marshal(encoded) // bytes always have a form
	return b
}

func load(found map[string]json.RawMessage) (head lease.Head, entries []lease.Entry, err error) {
	for key, v := range found {
		service, ours := strings.CutPrefix(key, prefix)
		if !ours {
			continue
		}
		var b []byte
		var e lease.Entry
		switch err = json.Unmarshal(v, &b); {
		case err != nil:
		case service == "":
			head, err = lease.DecodeHead(b)
		default:
			e, err = lease.DecodeEntry(b)
			entries = append(entries, e)
		}
		if err == nil && e.Service != service {
			err = fmt.Errorf("it belongs to %q", e.Service)
		}
		if err != nil {
			return lease.Head{}, nil, fmt.Errorf("%s in the state: %w", key, err)
		}
	}
	return head, entries, nil
}

// Set is who votes as far as this voter knows; with version 0 those whom its file names.
func (k *DurableVoter) Set() lease.Set {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch h := k.voter.Head(); {
	case h.Sealed:
		return h.Next
	case h.Set.Version > 0:
		return h.Set
	}
	return lease.Set{Members: k.file}
}

// ObserveSet tells the voter who votes, as far as this node has heard.
func (k *DurableVoter) ObserveSet(s lease.Set) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.voter.ObserveSet(s)
}

// SetWriteFault sets the write error that the voter reports in responses to greetings; empty: there is none.
func (k *DurableVoter) SetWriteFault(fault string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.fault = fault
}

// WriteFault is what SetWriteFault has set.
func (k *DurableVoter) WriteFault() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.fault
}

// Handle answers a question of a node. The answer may leave when the channel is closed: if the
// disk hangs, this voter is silent, and nobody else waits for it.
func (k *DurableVoter) Handle(from string, q *lease.Request) (lease.Response, <-chan struct{}) {
	k.mu.Lock()
	defer k.mu.Unlock()
	a, save := k.voter.Handle(k.clock(), from, q)
	a.ReportWriteFault(q, k.fault)
	if save.Head != nil {
		k.durable = k.store.Put(batch(&save))
	}
	if k.voter.Outdated() {
		head := k.voter.Head()
		k.renew(errOutdated, batch(&lease.Save{Head: &head, Entries: k.voter.Entries()}))
	}
	return a, k.durable
}

func batch(s *lease.Save) map[string]json.RawMessage {
	b := map[string]json.RawMessage{prefix: value(s.Head.Encode(nil))}
	for _, e := range s.Entries {
		b[prefix+e.Service] = value(e.Encode(nil))
	}
	return b
}
