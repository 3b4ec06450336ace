package opaque

import (
	"crypto/sha256"
	"fmt"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/medium/signed"
)

const (
	// keyGrace: a record may come before the certificate of its key, which its author floods as well. It waits this
	// long before it raises an alarm.
	keyGrace = 10 * time.Second
	// replayGrace: this long after a newer version and after the last topology change, no old record is legitimately
	// originated. A returning router or a healed partition revives old records.
	replayGrace = 15 * time.Second
	// maxWaiting bounds the queue of records with an unknown key; the next audit delivers the excess again.
	maxWaiting = 4096
)

// trust verifies each record of the database once. The zero value, mode off, accepts all.
type trust struct {
	from     *Signatures // the source of mode and keyring
	mode     signed.Mode
	keyring  *signed.Keyring // nil: off
	own      medium.KeyID    // of this node's own key; zero: it does not sign
	verified map[Name]verification
	// accepted are the payloads that were authentic once. They raise no alarm when their key is revoked.
	accepted map[Name][sha256.Size]byte
	waiting  map[Name]waiting
	// faults are the currently untrusted LSAs by author; reported are the authors for which Rejected was emitted.
	faults   map[routerid.ID]map[Name]bool
	reported map[routerid.ID]bool
	moved    time.Time // time of the last topology change
}

// verification is a cached result, valid while the LSA's payload is unchanged.
type verification struct {
	sum [sha256.Size]byte
	err error
}

// waiting is an LSA whose key is not known yet.
type waiting struct {
	lsa   *LSA
	until time.Time
}

func newTrust() *trust {
	t := &trust{}
	t.reset()
	return t
}

// use applies new settings, and returns the events that clear alarms if signatures are now off.
func (t *trust) use(s *Signatures) (events []medium.Event) {
	t.from, t.mode, t.keyring, t.own = s, s.Mode, nil, medium.KeyID{}
	if t.mode != signed.Off {
		t.keyring = signed.NewKeyring(s.Authority)
		t.own = t.keyring.Own()
	} else {
		for author := range t.reported {
			events = append(events, medium.Rejected{Author: author})
		}
		clear(t.reported)
	}
	t.reset()
	return events
}

// reset forgets the LSAs. Keys, and the set of reported authors, stay.
func (t *trust) reset() {
	t.verified, t.waiting, t.faults = map[Name]verification{}, map[Name]waiting{}, map[routerid.ID]map[Name]bool{}
	if t.reported == nil {
		t.accepted = map[Name][sha256.Size]byte{}
		t.reported = map[routerid.ID]bool{}
	}
}

// renew applies the current settings and authority state, and reports whether all records must be verified again.
func (t *trust) renew(s *Signatures) (events []medium.Event, changed bool) {
	switch {
	case t.from != s:
		return t.use(s), true
	case t.mode == signed.Off || !t.keyring.Stale():
		return nil, false
	}
	t.keyring.Renew()
	t.own = t.keyring.Own()
	clear(t.verified)
	return nil, true
}

// verify returns why the record in an LSA is not authentic; nil if it is, or if signatures are off. It learns the key
// of a certificate record.
func (t *trust) verify(l *LSA, r *medium.Record) error {
	if t.mode == signed.Off {
		return nil
	}
	sum := sha256.Sum256(l.Payload)
	if j, ok := t.verified[l.Name]; ok && j.sum == sum {
		return j.err
	}
	var err error
	if r.Certificate != nil {
		err = t.keyring.Learn(r.Author, r.Certificate)
	}
	if err == nil {
		err = t.keyring.Verify(r.Author, l.Payload)
	}
	if err == nil {
		t.accepted[l.Name] = sum
	}
	if err != signed.ErrUnknownKey { // this result can change while the LSA does not
		t.verified[l.Name] = verification{sum, err}
	}
	return err
}

// trusts reports that an LSA was verified successfully.
func (t *trust) trusts(k Name) bool {
	j, ok := t.verified[k]
	return ok && j.err == nil
}

// rejected reports that an LSA was reported as untrusted.
func (t *trust) rejected(k Name) bool { return t.faults[k.Author][k] }

// replayed reports whether a superseded record is being flooded again. n is nil if the record is unknown.
func (t *trust) replayed(r *medium.Record, born time.Time, n *newest) bool {
	return n != nil && r.Version.Less(n.version) &&
		born.After(n.seen.Add(replayGrace)) && born.After(t.moved.Add(replayGrace))
}

// recordResult records the result of a verification and returns the alarm events.
func (t *trust) recordResult(l *LSA, err error, now time.Time) []medium.Event {
	k := l.Name
	if err == nil {
		return t.clear(k)
	}
	revoked := err != signed.ErrReplayed && t.accepted[k] == sha256.Sum256(l.Payload)
	if err == signed.ErrUnknownKey {
		w, ok := t.waiting[k]
		if !ok && len(t.waiting) < maxWaiting {
			w = waiting{until: now.Add(keyGrace)}
		}
		if w.until.IsZero() || now.Before(w.until) {
			if !w.until.IsZero() {
				kept := *l
				w.lsa = &kept
				t.waiting[k] = w
			}
			return nil
		}
	}
	delete(t.waiting, k)
	if revoked {
		return nil
	}
	return t.fault(k, err)
}

func (t *trust) fault(k Name, err error) []medium.Event {
	of := t.faults[k.Author]
	if of == nil {
		of = map[Name]bool{}
		t.faults[k.Author] = of
	}
	news := !of[k]
	of[k] = true
	if !news {
		return nil
	}
	t.reported[k.Author] = true
	return []medium.Event{medium.Rejected{Author: k.Author, Where: k.String(), Err: fmt.Errorf("record of %s: %w", k.Author, err)}}
}

// clear clears an LSA's fault, and returns an event if it was the author's last.
func (t *trust) clear(k Name) []medium.Event {
	delete(t.waiting, k)
	of := t.faults[k.Author]
	if of != nil {
		delete(of, k)
	}
	if len(of) > 0 || !t.reported[k.Author] {
		return nil
	}
	delete(t.faults, k.Author)
	delete(t.reported, k.Author)
	return []medium.Event{medium.Rejected{Author: k.Author}}
}

// forget drops the state of a deleted LSA.
func (t *trust) forget(k Name) []medium.Event {
	delete(t.verified, k)
	delete(t.accepted, k)
	if _, waits := t.waiting[k]; !waits && !t.faults[k.Author][k] {
		return nil
	}
	return t.clear(k)
}

// ready returns the waiting LSAs of an author, to be verified now that its certificate has arrived.
func (t *trust) ready(author routerid.ID) map[Name]*LSA {
	out := map[Name]*LSA{}
	for k, w := range t.waiting {
		if k.Author == author {
			out[k] = w.lsa
		}
	}
	return out
}

// expire reports the LSAs that have waited for their key longer than keyGrace.
func (t *trust) expire(now time.Time) []medium.Event {
	var events []medium.Event
	for _, w := range t.waiting {
		if !now.Before(w.until) {
			events = append(events, t.recordResult(w.lsa, signed.ErrUnknownKey, now)...)
		}
	}
	return events
}

// deadline returns when expire has something to do, zero for never.
func (t *trust) deadline() time.Time {
	var first time.Time
	for _, w := range t.waiting {
		first = earlier(first, w.until)
	}
	return first
}
