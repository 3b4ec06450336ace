package identity

import (
	"crypto/x509"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"
)

// ErrNotPinned is wrapped by the error about a member's certificate whose key a shared cluster does not know.
var ErrNotPinned = errors.New("its key is not that of a member of the cluster")

// pinnedKind reports whether a shared cluster authenticates a kind by its key.
func pinnedKind(k Kind) bool { return k == KindNode || k == KindWitness || k == KindRecords }

// verifyPinned verifies a certificate that names the member h. Nothing but the holder and the key is read from it:
// the TLS handshake or the record's signature proves the key.
func (a *authorities) verifyPinned(h Holder, c *x509.Certificate, use x509.ExtKeyUsage, now time.Time) (verified, error) {
	var err error
	switch {
	case (h.Kind == KindRecords) != (use == RecordsUse):
		err = errors.New("it is not valid for this purpose")
	case a.pins.Admits(h, c):
	case slices.ContainsFunc(a.pins.Removed, func(p Pin) bool { return p.matches(h, c) }):
		err = ErrRevoked
	default:
		err = ErrNotPinned
	}
	if err != nil {
		return verified{}, fmt.Errorf("certificate of %s: %w", h, err)
	}
	v := verified{leaf: c, cluster: true, holder: h}
	if !now.IsZero() && isMember(&v) {
		a.members.record(&v, now) // for expiry warnings, and for a return to CA trust
	}
	return v, nil
}

// readPins returns the pins to use; nil: the cluster is not shared. A damaged file leaves the old ones in force,
// or admits no member at all.
func (s *Store) readPins(old *Pins) *Pins {
	pins, err := ReadPins(s.o.Dir)
	if err == nil {
		s.damagedPins.Store(nil)
		return pins
	}
	s.damagedPins.Store(&err)
	if old == nil {
		return &Pins{}
	}
	return old
}

// repin puts the stored pins in force, if the cluster is shared already.
func (s *Store) repin() {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	if old := s.current.Load().pins; old != nil {
		s.repinLocked(s.readPins(old))
	}
}

// repinLocked puts pins in force without the other files, which may be damaged or changing.
func (s *Store) repinLocked(pins *Pins) {
	m := *s.current.Load()
	if pins == nil || reflect.DeepEqual(pins, m.pins) {
		return
	}
	m.pins, m.members = pins, s.members
	m.revokedOwn = m.node != nil && pins.Excludes(m.node.Leaf)
	s.current.Store(&m)
	s.version.Add(1)
	s.changes.Add(1)
}

// Pinned reports whether members are authenticated by FileKeys.
func (s *Store) Pinned() bool { return s.current.Load().pins != nil }

// Issuer returns the issuing CA of a shared cluster, which is the first in FileCA; nil: the cluster is not shared.
func (s *Store) Issuer() *x509.Certificate {
	if m := s.current.Load(); m.pins != nil && len(m.cluster) > 0 {
		return m.cluster[0]
	}
	return nil
}

// named returns the current member of that name; zero: there is none.
func (p *Pins) named(name string) Holder {
	if i := slices.IndexFunc(p.Members, func(m Pin) bool { return m.Name == name }); i >= 0 {
		return p.Members[i].holder()
	}
	return Holder{}
}

// removed reports whether only former members have had a name.
func (p *Pins) removed(name string) bool {
	return p.named(name) == Holder{} && slices.ContainsFunc(p.Removed, func(m Pin) bool { return m.Name == name })
}

// HolderOf returns the holder that a certificate claims, without verifying it; zero: none of this cluster.
func (s *Store) HolderOf(c *x509.Certificate) Holder {
	h, _ := HolderOf(s.current.Load().name, c.URIs) // zero after an error
	return h
}
