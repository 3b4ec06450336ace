package authority

import (
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"srr/internal/identity"
	"srr/internal/pki/ca"
)

// layout is held while directories of CAs are created, renamed or deleted. Install and the Replicator both do that.
var layout sync.Mutex

// dirOf is where an accepted CA belongs.
func dirOf(pki string, accepted []*x509.Certificate, c *x509.Certificate) string {
	if c.Equal(accepted[0]) {
		return filepath.Join(pki, identity.DirCA)
	}
	return ca.OtherDir(pki, c)
}

// allDirs lists where there may be CAs. The issuer's directory is first, to be vacated before a successor moves in.
func allDirs(pki string) []string {
	return slices.Concat([]string{filepath.Join(pki, identity.DirCA)}, ca.OtherDirs(pki), ca.Dirs(pki, ca.PrefixPending))
}

// arrange moves each accepted CA to its place, and deletes the others unless they are pending. A directory whose
// certificate cannot be read stays, because it may hold the only copy of a key.
func arrange(pki string, accepted []*x509.Certificate) (err error) {
	pending := ca.Dirs(pki, ca.PrefixPending)
	for _, dir := range allDirs(pki) {
		switch c := ca.CertificateIn(dir); {
		case c == nil:
		case slices.ContainsFunc(accepted, c.Equal):
			err = errors.Join(err, place(dir, dirOf(pki, accepted, c), c))
		case !slices.Contains(pending, dir):
			err = errors.Join(err, removeAll([]string{dir}))
		}
	}
	return err
}

// place moves the CA c to its directory, where there may be remains of a damaged one, or another copy.
func place(from, to string, c *x509.Certificate) error {
	if from == to {
		return nil
	}
	switch there := ca.CertificateIn(to); {
	case c.Equal(there):
		return removeAll([]string{from})
	case there == nil:
		if err := removeAll([]string{to}); err != nil {
			return err
		}
	}
	if err := ca.Move(from, to); err != nil {
		return fmt.Errorf("move the CA in %s: %w", from, err)
	}
	return nil
}

func removeAll(dirs []string) error {
	for _, dir := range dirs {
		if err := os.RemoveAll(dir); err != nil {
			return fmt.Errorf("delete a CA: %w", err)
		}
	}
	return nil
}

// importKey stores the key of a CA, unless Install has dropped that CA or removed this member meanwhile.
func importKey(pki string, c *x509.Certificate, key []byte) error {
	layout.Lock()
	defer layout.Unlock()
	accepted, err := installed(pki)
	if err != nil || !slices.ContainsFunc(accepted, c.Equal) {
		return err
	}
	pins, err := identity.ReadPins(pki)
	if err != nil || pins == nil || removed(pki, pins) {
		return err
	}
	if err := arrange(pki, accepted); err != nil { // the place may still be taken
		return err
	}
	if dir := dirOf(pki, accepted, c); !usable(dir, c) {
		return ca.Import(dir, c, key)
	}
	return nil
}

// removed reports whether the member with this directory was removed.
func removed(pki string, pins *identity.Pins) bool {
	own, err := identity.ReadCertificates(filepath.Join(pki, identity.FileNode))
	return err == nil && pins.Excludes(own[0])
}

// usable reports whether a directory has the CA c with an intact key.
func usable(dir string, c *x509.Certificate) bool {
	return c.Equal(ca.CertificateIn(dir)) && ca.HasKey(dir, c)
}
