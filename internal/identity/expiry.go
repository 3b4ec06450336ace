package identity

import (
	"bytes"
	"crypto/x509"
	"errors"
	"slices"
	"syscall"
	"time"

	"srr/internal/alarm"
)

// Warning describes a certificate or file that has stopped working, or soon will.
type Warning struct {
	Subject string    // the file, or the certificate of another member
	Text    string    // the problem
	At      time.Time // when it stops working
	Advice  string    // the remedy
}

// How long before expiry warnings begin.
const (
	warnNode = alarm.CertificateWarning
	warnCA   = alarm.CAWarning // every certificate must be issued anew
)

// ExpiresSoon reports whether a user should replace a certificate.
func ExpiresSoon(c *x509.Certificate, now time.Time) bool {
	return !now.Before(c.NotAfter.Add(-warnBefore(c)))
}

// warnBefore is how long before expiry the warning about a node or user certificate begins: well after renewal is due,
// even for a short lifetime.
func warnBefore(c *x509.Certificate) time.Duration {
	return min(warnNode, c.NotAfter.Sub(c.NotBefore)/6)
}

// Warnings lists the damaged, expiring and expired files, in file order.
func (s *Store) Warnings(now time.Time) []Warning {
	m := s.current.Load()
	var ws []Warning
	if err := s.damage.Load(); err != nil {
		text := "cannot be used: " + (*err).Error()
		if m.cluster != nil {
			cause := (*err).Error()
			if errors.Is(*err, ErrNoPKI) { // whose advice, to create a CA or to join, is wrong for a member
				cause = s.path(FileCA) + ": it is missing"
			}
			text = "has changed and cannot be used, so the next start fails: " + cause
		}
		ws = append(ws, Warning{s.o.Dir, text, now, "restore or repair the file; until srrd is restarted, it uses what it has read before"})
	}
	if err := s.damagedPins.Load(); err != nil {
		ws = append(ws, Warning{
			s.path(FileKeys), "cannot be used, so only the members that were read from it before are accepted: " + (*err).Error(),
			now, "copy it from another member; do not delete it, because removed members would be accepted again",
		})
	}
	if err := s.unsaved.Load(); err != nil {
		ws = append(ws, Warning{
			s.o.Dir, "is not writable, so an expiry or a wrong clock can split the cluster after a restart: " + pathless(*err),
			m.validUntil(now), "make the directory writable for root, and free some space",
		})
	}
	if u := s.unsavedCRLs.Load(); u != nil {
		ws = append(ws, Warning{
			s.path(FileCRLs), "cannot be written, so a restart can undo revocations: " + pathless(u.err),
			now, "make the directory writable for root, and free some space",
		})
	}
	dated := func(subject string, begin, end time.Time, before time.Duration, advice string) {
		switch {
		case now.Before(begin):
			ws = append(ws, Warning{subject, "is not valid before " + day(begin), now, "correct the clock of this host (timedatectl), or that of the CA's host and then " + advice})
		case end.IsZero() || now.Before(end.Add(-before)):
		case now.Before(end):
			ws = append(ws, Warning{subject, "expires on " + day(end), end, advice})
		default:
			ws = append(ws, Warning{subject, "expired on " + day(end), end, advice})
		}
	}
	onCAHost, replaceCA := "on the CA host: ", "srrctl ca init in another directory; then see docs/unshared.md, replacing the CA"
	if m.pins != nil {
		onCAHost, replaceCA = "on any server: ", "srrctl ca rotate"
	}
	leaf := func(subject string, c *x509.Certificate, name string) {
		dated(subject, c.NotBefore, c.NotAfter, warnBefore(c), onCAHost+"srrctl ca renew node/"+name)
	}
	for _, c := range m.cluster {
		dated(s.path(FileCA), time.Time{}, c.NotAfter, warnCA, replaceCA)
	}
	if m.node != nil {
		leaf(s.path(FileNode), m.node.Leaf, s.o.Node)
	}
	if m.records != nil {
		leaf(s.path(FileRecords), m.records.Certificate, s.o.Node)
	}
	for _, l := range m.lists {
		if !slices.ContainsFunc(m.lists, func(o *x509.RevocationList) bool { return outlasts(o, l) }) {
			dated(s.path(FileCRLs), time.Time{}, l.NextUpdate, warnNode, onCAHost+"start srrd, which signs it again, or run srrctl ca crl")
		}
	}
	if m.node != nil && m.revokedOwn {
		ws = append(ws, Warning{s.path(FileNode), "was revoked: other nodes reject this node", now, s.o.howToIssue()})
	}
	holders, certs := s.members.sorted(func(m member) bool { return m.seen })
	for i, h := range holders {
		if h.Name != s.o.Node && (h.Kind == KindNode || h.Kind == KindWitness) {
			leaf("the certificate of "+string(h.Kind)+" "+h.Name, certs[i], h.Name)
		}
	}
	return ws
}

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// pathless drops the name of a temporary file, which differs with each attempt.
func pathless(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	return err.Error()
}

// validUntil is when the certificate of this node expires; now, if it has.
func (m *material) validUntil(now time.Time) time.Time {
	if m.node != nil && m.node.Leaf.NotAfter.After(now) {
		return m.node.Leaf.NotAfter
	}
	return now
}

// outlasts reports whether a is a CRL of the same CA as b, and expires later.
func outlasts(a, b *x509.RevocationList) bool {
	return bytes.Equal(a.RawIssuer, b.RawIssuer) && bytes.Equal(a.AuthorityKeyId, b.AuthorityKeyId) && a.NextUpdate.After(b.NextUpdate)
}

// logWarnings logs each warning when it begins and once a day.
func (s *Store) logWarnings(now time.Time, told map[string]time.Time) {
	for _, w := range s.Warnings(now) {
		key := w.Subject + w.Text
		if last := told[key]; !last.IsZero() && now.Sub(last) < 24*time.Hour {
			continue
		}
		told[key] = now
		s.o.Log.Warn("a certificate needs attention", "path", w.Subject, "why", w.Text, "do", w.Advice)
	}
}

// isValidAt reports whether a time lies within the validity period of a certificate.
func isValidAt(c *x509.Certificate, t time.Time) bool {
	return !t.Before(c.NotBefore) && !t.After(c.NotAfter)
}
