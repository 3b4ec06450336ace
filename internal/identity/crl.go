package identity

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// CRLPath is where a member serves its CRLs and accepts those of others. CRLs are signed and public.
const CRLPath = "/api/v1/crl"

// MaxCRLBytes bounds the CRLs that are accepted from another member, in bytes: 150,000 certificates.
const MaxCRLBytes = maxFile

// CRLPush is the body of POST CRLPath. Older versions send none, and ignore it.
type CRLPush struct {
	Lists []byte `json:"lists"` // PEM
}

// CRLs returns the CRLs in force. The caller must not modify them.
func (s *Store) CRLs() []*x509.RevocationList { return s.current.Load().lists }

// ServeCRLs answers GET CRLPath.
func (s *Store) ServeCRLs(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		http.Error(w, "want GET", http.StatusMethodNotAllowed)
		return
	}
	w.Header().Set("Content-Type", "application/x-pem-file")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(EncodeCRLs(s.CRLs())) // the client is gone
}

// ReceiveCRLs answers POST CRLPath with a CRLPush.
func (s *Store) ReceiveCRLs(w http.ResponseWriter, r *http.Request) {
	var push CRLPush
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 2*MaxCRLBytes)).Decode(&push); err != nil {
		http.Error(w, "the request cannot be read", http.StatusBadRequest)
		return
	}
	switch news, err := s.Offer(push.Lists); {
	case err != nil:
		http.Error(w, "the CRLs cannot be stored", http.StatusInternalServerError)
	case news:
		s.o.Log.Info("received a newer certificate revocation list", "from", r.RemoteAddr)
	}
}

// Offer merges CRLs from another member into ours, see MergeCRLs. Those without the signature of an accepted CA
// are skipped. It reports whether any was new; that one is then in force, even if it could not be stored.
func (s *Store) Offer(text []byte) (bool, error) {
	if len(text) > MaxCRLBytes {
		return false, fmt.Errorf("merge CRLs: %d bytes, at most %d", len(text), MaxCRLBytes)
	}
	offered, err := ParseCRLs(text)
	if err != nil {
		return false, fmt.Errorf("merge CRLs: %w", err)
	}
	if trial := *s.current.Load(); !trial.add(offered) {
		return false, nil
	}
	s.refresh()
	if !s.Enforce(offered) { // the file may have changed since it was read
		return false, nil
	}
	return true, s.SaveCRLs()
}

// Enforce is Offer without the file, so that neither a full disk nor a damaged file delays a revocation.
func (s *Store) Enforce(offered []*x509.RevocationList) bool {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	return s.enforceLocked(offered)
}

func (s *Store) enforceLocked(offered []*x509.RevocationList) bool {
	m := *s.current.Load()
	if !m.add(offered) {
		return false
	}
	revoked := func(c *x509.Certificate, use x509.ExtKeyUsage) bool {
		_, err := m.verify([]*x509.Certificate{c}, use, time.Time{})
		return errors.Is(err, ErrRevoked)
	}
	m.revokedOwn = m.revokedOwn || m.node != nil && revoked(m.node.Leaf, x509.ExtKeyUsageServerAuth) ||
		m.records != nil && revoked(m.records.Certificate, RecordsUse)
	s.current.Store(&m)
	s.version.Add(1)
	s.changes.Add(1)
	return true
}

// unsavedCRLs are CRLs that are in force, and could not be written.
type unsavedCRLs struct {
	text []byte
	err  error
}

// UnsavedCRLs returns the CRLs in force, in PEM, while they cannot be written; otherwise nil. Other processes
// then cannot learn them from the file. The caller must not modify them.
func (s *Store) UnsavedCRLs() []byte {
	if u := s.unsavedCRLs.Load(); u != nil {
		return u.text
	}
	return nil
}

// SaveCRLs writes the CRLs in force if the file lacks any, as after a restore of the directory.
// After an error Run tries again.
func (s *Store) SaveCRLs() error {
	s.saving.Lock()
	defer s.saving.Unlock()
	var err error
	if s.completedCRLs() != nil {
		err = ReplaceCRLs(s.o.Dir, func() ([]byte, error) {
			s.refresh() // a CA may just have been removed
			return s.completedCRLs(), nil
		})
		if err == nil {
			_ = s.Reload() // Warnings reports damage
		}
	}
	if err != nil {
		s.unsavedCRLs.Store(&unsavedCRLs{EncodeCRLs(s.CRLs()), err})
	} else {
		s.unsavedCRLs.Store(nil)
	}
	return err
}

// completedCRLs returns the intact CRLs of the file, merged with those in force; nil: it lacks none.
func (s *Store) completedCRLs() []byte {
	m := s.current.Load()
	stored := slices.DeleteFunc(StoredCRLs(s.o.Dir), func(l *x509.RevocationList) bool { return m.named(l) && m.issuer(l) == nil })
	if all, lacks := mergeCRLs(stored, m.lists, m.permanent); lacks {
		return EncodeCRLs(all)
	}
	return nil
}

// ParseCRLs parses CRLs in PEM. With an error it still returns those that are intact.
func ParseCRLs(text []byte) (all []*x509.RevocationList, err error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if l, e := x509.ParseRevocationList(block.Bytes); e != nil {
			err = e
		} else {
			all = append(all, l)
		}
	}
	return all, err
}

// EncodeCRLs returns CRLs in PEM.
func EncodeCRLs(lists []*x509.RevocationList) []byte {
	text := []byte{}
	for _, l := range lists {
		text = append(text, EncodeCRL(l.Raw)...)
	}
	return text
}

// StoredCRLs returns the intact CRLs in a directory of certificates. A Store reports any damage.
func StoredCRLs(dir string) []*x509.RevocationList {
	text, _ := readFile(filepath.Join(dir, FileCRLs), false)
	all, _ := ParseCRLs(text)
	return all
}

// AddCRLs merges CRLs in PEM into those of a directory of certificates.
func AddCRLs(dir string, text []byte) error {
	add, err := ParseCRLs(text)
	if err != nil {
		return fmt.Errorf("merge CRLs: %w", err)
	}
	return ReplaceCRLs(dir, func() ([]byte, error) {
		if all, _ := MergeCRLs(StoredCRLs(dir), add); len(all) > 0 {
			return EncodeCRLs(all), nil
		}
		return nil, nil
	})
}

// ReplaceCRLs writes the CRL file of a directory of certificates, unless text returns nil. Both srrd and
// srrctl write it, and neither may undo the other's revocation, so text is called under a lock.
func ReplaceCRLs(dir string, text func() ([]byte, error)) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return fmt.Errorf("write the CRLs: %w", err)
	}
	defer root.Close()
	lock, err := root.Open(".")
	if err != nil {
		return fmt.Errorf("write the CRLs: %w", err)
	}
	defer lock.Close()
	if err := lockExclusively(lock); err != nil {
		return fmt.Errorf("write the CRLs: lock %s: %w", dir, err)
	}
	b, err := text()
	if err != nil || b == nil {
		return err
	}
	if err := writeFile(root, FileCRLs, b); err != nil {
		return fmt.Errorf("write the CRLs: %w", err)
	}
	return nil
}
