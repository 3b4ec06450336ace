package identity

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// FileMembers has the last certificate of each member that this host has verified within its validity period.
// Dates are ignored for those keys, so that neither an expiry nor a wrong clock splits a cluster. The file grants
// nothing else: a certificate must still come from an accepted CA, and not be revoked.
const FileMembers = "members.pem"

// maxMembers leaves 2 KiB of maxFile for each. A voter meets every node, and may meet its console.
const maxMembers = 4000

// members are the known keys. They are safe for concurrent use, and outlast reloads.
type members struct {
	mu      sync.Mutex
	known   map[Holder]member
	unsaved bool
	stamp   string // of the file, when it was read last
}

type member struct {
	cert *x509.Certificate
	seen bool // it has presented this key recently, so its expiry merits a warning
	idle int  // intervals since then
}

// maxIdle is in units of interval. Open connections are verified far more often.
const maxIdle = 60

func isMember(v *verified) bool {
	return v.cluster && v.holder.Kind != "" && v.holder.Kind != KindUser && v.holder.Kind != KindRecords
}

func sameKey(a, b *x509.Certificate) bool {
	return bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

// of returns the known certificate of a member; nil: there is none.
func (ms *members) of(h Holder) *x509.Certificate {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	return ms.known[h].cert
}

// supersededBy chooses between the known certificate and another accepted one. Connections that were opened
// before a renewal go on showing the older one. But an older key wins when the known one is out of use, as after
// a restore of the member.
func (m member) supersededBy(c *x509.Certificate, now time.Time) bool {
	valid := func(c *x509.Certificate) bool { return isValidAt(c, now) }
	switch known := m.cert; {
	case valid(c) != valid(known):
		return valid(c)
	case !sameKey(c, known):
		return !m.seen || c.NotBefore.After(known.NotBefore)
	default:
		return cmp.Or(c.NotBefore.Compare(known.NotBefore), c.NotAfter.Compare(known.NotAfter)) > 0
	}
}

// record records an accepted certificate. With a zero time it replaces the known one unconditionally.
func (ms *members) record(v *verified, now time.Time) {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	m, known := ms.known[v.holder]
	if !known && len(ms.known) >= maxMembers {
		ms.evict()
	}
	if !known || !m.cert.Equal(v.leaf) && (now.IsZero() || m.supersededBy(v.leaf, now)) {
		m.cert, ms.unsaved = v.leaf, true
	}
	if sameKey(m.cert, v.leaf) {
		m.seen, m.idle = true, 0
	}
	ms.known[v.holder] = m
}

// evict forgets the member that was renewed longest ago, which is most likely retired. The caller holds mu.
func (ms *members) evict() {
	delete(ms.known, slices.MinFunc(slices.Collect(maps.Keys(ms.known)), func(a, b Holder) int {
		return ms.known[a].cert.NotAfter.Compare(ms.known[b].cert.NotAfter)
	}))
}

// age counts the intervals in which a member has not shown its certificate.
func (ms *members) age() {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	for h, m := range ms.known {
		m.idle++
		m.seen = m.seen && m.idle < maxIdle
		ms.known[h] = m
	}
}

// sorted returns the members that match, sorted by name.
func (ms *members) sorted(fits func(member) bool) (holders []Holder, certs []*x509.Certificate) {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	for _, h := range slices.SortedFunc(maps.Keys(ms.known), func(a, b Holder) int { return strings.Compare(a.String(), b.String()) }) {
		if m := ms.known[h]; fits(m) {
			holders, certs = append(holders, h), append(certs, m.cert)
		}
	}
	return holders, certs
}

// Members returns the known certificate of each member, see FileMembers.
func (s *Store) Members() []*x509.Certificate {
	_, certs := s.members.sorted(func(member) bool { return true })
	return certs
}

// Named returns the node or witness of that name, by its pin or its newest known certificate; zero: none is known.
func (s *Store) Named(name string) (found Holder) {
	if pins := s.current.Load().pins; pins != nil {
		return pins.named(name)
	}
	s.members.mu.Lock()
	defer s.members.mu.Unlock()
	var issued time.Time
	for h, m := range s.members.known {
		if h.Name == name && (h.Kind == KindNode || h.Kind == KindWitness) && m.cert.NotBefore.After(issued) {
			found, issued = h, m.cert.NotBefore
		}
	}
	return found
}

// readMembers merges the file if it has changed. Only a store that writes the file prefers its own entries.
func (s *Store) readMembers() {
	ms := s.members
	stamp := s.stamp(FileMembers)
	ms.mu.Lock()
	defer ms.mu.Unlock()
	if stamp == ms.stamp {
		return
	}
	ms.stamp, ms.unsaved = stamp, ms.unsaved || len(ms.known) > 0 // so a deleted or damaged file is written again
	certs, err := intactCertificates(s.path(FileMembers))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.o.Log.Warn("known keys of members cannot be read, and are learned again", "err", err)
	}
	for _, c := range certs {
		h, err := HolderOf(s.o.Cluster, c.URIs)
		if m, known := ms.known[h]; err == nil && (!known || !s.o.Remember) {
			m.cert = c
			ms.known[h] = m
		}
	}
}

// intactCertificates is ReadCertificates, but with an error it still returns those that are intact.
func intactCertificates(path string) (certs []*x509.Certificate, err error) {
	text, err := readFile(path, false)
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, e := x509.ParseCertificate(block.Bytes); e != nil {
			err = fmt.Errorf("%s: %w", path, e)
		} else {
			certs = append(certs, c)
		}
	}
	return certs, err
}

// saveMembers writes the file if it lacks something. After an error the next call tries again.
func (s *Store) saveMembers() error {
	ms := s.members
	ms.mu.Lock()
	unsaved := ms.unsaved
	ms.unsaved = false
	ms.mu.Unlock()
	if !unsaved {
		return nil
	}
	root, err := os.OpenRoot(s.o.Dir)
	if err == nil {
		defer root.Close()
		err = writeFile(root, FileMembers, EncodeCertificates(s.Members()...))
	}
	stamp := s.stamp(FileMembers)
	ms.mu.Lock()
	defer ms.mu.Unlock()
	if err != nil {
		ms.unsaved = true
		return fmt.Errorf("write %s: %w", FileMembers, err)
	}
	ms.stamp = stamp
	return nil
}

// undated returns copies that are valid at any time. Their signatures cover the raw bytes, and stay good.
func undated(certs []*x509.Certificate) []*x509.Certificate {
	out := make([]*x509.Certificate, len(certs))
	for i, c := range certs {
		c := *c
		c.NotBefore, c.NotAfter = time.Time{}, time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
		out[i] = &c
	}
	return out
}

// MemberRevoked reports whether all known certificates of a node were revoked; those of a removed CA do not
// count. It verifies no signature unless a CRL has a serial number. In a shared cluster it reports a removal.
func (s *Store) MemberRevoked(name string) bool {
	m := s.current.Load()
	if m.pins != nil {
		return m.pins.removed(name)
	}
	var certs []*x509.Certificate
	s.members.mu.Lock()
	for h, known := range s.members.known {
		if h.Name == name && h.Kind == KindNode {
			certs = append(certs, known.cert)
		}
	}
	s.members.mu.Unlock()
	revoked := func(c *x509.Certificate) bool {
		return slices.ContainsFunc(m.cluster, func(ca *x509.Certificate) bool {
			return m.revoked[revocationOf(ca, c.SerialNumber)] && c.CheckSignatureFrom(ca) == nil
		})
	}
	return slices.ContainsFunc(certs, revoked) && !slices.ContainsFunc(certs, func(c *x509.Certificate) bool {
		return !revoked(c) && !m.orphaned([]*x509.Certificate{c})
	})
}

// Renewed returns the state by which to verify an open connection again. If the CA of the certificate that it
// began with was removed, that is the member's known certificate for the same key: the handshake has proved the key.
func (s *Store) Renewed(state tls.ConnectionState) tls.ConnectionState {
	if !state.HandshakeComplete || len(state.PeerCertificates) == 0 {
		return state
	}
	m, leaf := s.current.Load(), state.PeerCertificates[0]
	h, _ := HolderOf(m.name, leaf.URIs) // no member has the zero holder
	if known := s.members.of(h); known != nil && !known.Equal(leaf) && sameKey(known, leaf) && m.orphaned(state.PeerCertificates) {
		state.PeerCertificates = []*x509.Certificate{known}
	}
	return state
}
