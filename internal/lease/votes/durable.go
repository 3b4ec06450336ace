package votes

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/lease"
)

// Store is the required subset of journal.Store: Put is atomic, batches become durable in order, and the channel is
// closed when this batch is durable.
type Store interface {
	Put(batch map[string]json.RawMessage) <-chan struct{}
}

// prefix begins all keys in the store. It is the key of the head; an entry's key adds the service name.
const prefix = "lease/"

// asidePrefix begins the keys of discarded votes: "damaged/ID/lease/SERVICE", where ID is the storage ID of the voter
// that replaced them. They may hold the only record of which replicas of a mirror are current.
const asidePrefix = "damaged/"

// ErrLaterFormat means that the votes were written by a later version.
var ErrLaterFormat = errors.New("a later version of srrd wrote these votes")

// CheckFormat returns ErrLaterFormat if this version must not touch the store: a value begins with a higher format
// number, or a key is of the form "lease2/SERVICE".
func CheckFormat(found map[string]json.RawMessage) error {
	for key, v := range found {
		var b []byte
		if strings.HasPrefix(key, "lease") && (!strings.HasPrefix(key, prefix) || json.Unmarshal(v, &b) == nil && len(b) > 0 && b[0] > lease.LatestFormat) {
			return ErrLaterFormat
		}
	}
	return nil
}

// DurableVoter is the voter of this node with its persistent storage. It is safe for concurrent use.
type DurableVoter struct {
	store Store
	file  []lease.Member
	clock func() time.Duration
	log   *slog.Logger

	mu     sync.Mutex
	voter  *lease.Voter
	writes []pendingWrite // the oldest first
	fault  string         // see SetWriteFault
}

// pendingWrite is a batch of the store that is not known to be durable.
type pendingWrite struct {
	first, saves uint64 // the write counts of its first and last save
	since        time.Duration
	durable      <-chan struct{}
}

// stuckAfter is how long a write may be pending before the voter reports a fault.
const stuckAfter = 5 * time.Second

// noWait is the channel of a response that depends on no pending write.
var noWait = func() <-chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// DurableVoterOptions configure a DurableVoter.
type DurableVoterOptions struct {
	Store Store
	Found map[string]json.RawMessage // the store's content when it was opened, accepted by CheckFormat
	// Damaged means that the store may have reverted to an old value, so its content is discarded.
	Damaged bool
	File    []lease.Member       // the configured voters, for the bootstrap
	Clock   func() time.Duration // may run slow, but not fast
	Log     *slog.Logger
}

// NewDurableVoter loads the voter from the store. If that is empty or cannot be trusted, it creates a new voter, which
// has to be admitted to the set.
func NewDurableVoter(o DurableVoterOptions) *DurableVoter {
	d := &DurableVoter{store: o.Store, file: o.File, clock: o.Clock, log: o.Log}
	head, entries, err := load(o.Found)
	if err == nil && o.Damaged && head.StorageID != (lease.StorageID{}) {
		err = errDamaged
	}
	if err != nil || head.StorageID == (lease.StorageID{}) {
		d.reset(err, o.Found)
		return d
	}
	d.voter = lease.NewVoter(d.clock(), head, entries, d.file)
	d.put(nil)
	return d
}

var (
	errDamaged  = errors.New("its file was damaged")
	errOutdated = errors.New("it was restored from an old backup")
)

// reset starts a new voter with a fresh storage ID, and moves the old values under asidePrefix.
func (d *DurableVoter) reset(why error, old map[string]json.RawMessage) {
	if why != nil {
		d.log.Error("the voter on this node has lost what it promised (its voting state): readmit it with srrctl quorum replace", "err", why)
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
	d.voter = lease.NewVoter(d.clock(), head, nil, d.file)
	d.writes = nil // they count the writes of the former voter
	d.put(batch)
}

// value wraps encoded bytes as JSON for the store.
func value(encoded []byte) json.RawMessage {
	b, _ := json.Marshal(encoded) // cannot fail for bytes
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

// Set returns the newest set that this voter knows, or the configured voters with version 0.
func (d *DurableVoter) Set() lease.Set {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch h := d.voter.Head(); {
	case h.Sealed:
		return h.Next
	case h.Set.Version > 0:
		return h.Set
	}
	return lease.NewSet(d.file)
}

// SetConfigured replaces the configured voters.
func (d *DurableVoter) SetConfigured(file []lease.Member) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.file = file
	d.voter.SetConfigured(file)
}

// Dissolve sets the votes aside, after the cluster has given up its voters. No lease may be held anywhere.
func (d *DurableVoter) Dissolve() {
	d.mu.Lock()
	defer d.mu.Unlock()
	head := d.voter.Head()
	if head.Set.Version > 0 || head.Sealed {
		d.reset(nil, batch(&lease.Save{Head: &head, Entries: d.voter.Entries()}))
	}
}

// ObserveSet gives the voter the newest set that this node knows; see lease.Voter.ObserveSet.
func (d *DurableVoter) ObserveSet(s lease.Set) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.voter.ObserveSet(s)
}

// SetWriteFault sets the write error that the voter reports in responses to greetings; empty: there is none.
func (d *DurableVoter) SetWriteFault(fault string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = fault
}

// WriteFault returns the value of the last SetWriteFault.
func (d *DurableVoter) WriteFault() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fault
}

// Handle processes a request. The response may be sent once the channel is closed: if the disk hangs, this voter still
// renews leases, and the caller is not blocked.
func (d *DurableVoter) Handle(from string, req *lease.Request) (lease.Response, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.clock()
	for len(d.writes) > 0 && isClosed(d.writes[0].durable) {
		d.voter.Durable(d.writes[0].saves)
		d.writes = d.writes[1:]
	}
	resp, save := d.voter.Handle(now, from, req)
	resp.ReportWriteFault(req, cmp.Or(d.stuck(now), d.fault))
	if save.Head != nil {
		d.put(batch(&save))
	}
	if d.voter.Outdated() {
		head := d.voter.Head()
		d.reset(errOutdated, batch(&lease.Save{Head: &head, Entries: d.voter.Entries()}))
		return resp, d.writes[0].durable
	}
	return resp, d.whenDurable(resp.Saves)
}

// put writes a batch that brings the store up to the voter's current write count.
func (d *DurableVoter) put(batch map[string]json.RawMessage) {
	saves := d.voter.Head().Saves
	w := pendingWrite{first: saves, saves: saves, since: d.clock(), durable: d.store.Put(batch)}
	if n := len(d.writes); n > 0 && d.writes[n-1].durable == w.durable { // the store has merged them
		d.writes[n-1].saves = saves
		return
	}
	d.writes = append(d.writes, w)
}

// whenDurable returns a channel that is closed when the save with a write count is durable.
func (d *DurableVoter) whenDurable(saves uint64) <-chan struct{} {
	for _, w := range slices.Backward(d.writes) {
		if w.first <= saves {
			return w.durable
		}
	}
	return noWait
}

// stuck describes a write that has been pending for too long; empty: there is none.
func (d *DurableVoter) stuck(now time.Duration) string {
	if len(d.writes) == 0 || now < d.writes[0].since+stuckAfter {
		return ""
	}
	return lease.StuckWrite
}

func batch(s *lease.Save) map[string]json.RawMessage {
	b := map[string]json.RawMessage{prefix: value(s.Head.Encode(nil))}
	for _, e := range s.Entries {
		b[prefix+e.Service] = value(e.Encode(nil))
	}
	return b
}
