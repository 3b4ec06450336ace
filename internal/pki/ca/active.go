package ca

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/identity"
)

// FileHost, in a directory of certificates, names the member that had the CA last. Without it the CA is taken
// to be offline on purpose, and its absence is no fault until a renewal is due.
const FileHost = "ca-host"

// Host returns the member that had the CA last; "": none is known.
func Host(pki string) string {
	name, _ := os.ReadFile(filepath.Join(pki, FileHost)) // missing until the CA was found
	return strings.TrimSpace(string(name))
}

// ErrRetired means that a directory holds another CA than the one that issues for the cluster: a backup from
// before a replacement, or the old CA on its former host.
var ErrRetired = errors.New("not the cluster's current CA")

// Absent reports whether an error of OpenActive means that the CA must be looked for on another member.
func Absent(err error) bool { return errors.Is(err, ErrNone) || errors.Is(err, ErrRetired) }

// OpenAccepted opens a CA whose revocations take effect: this host trusts it, or has no list of trusted CAs to go by.
func OpenAccepted(dir string) (*CA, error) {
	c, err := Open(dir)
	if err != nil {
		return nil, err
	}
	trusted := filepath.Join(c.pki, identity.FileCA)
	if accepted, err := identity.ReadCertificates(trusted); err == nil && !slices.ContainsFunc(accepted, c.Certificate.Equal) {
		c.Close()
		return nil, fmt.Errorf("%s is %w (it is not in %s): move it away, and restore the right backup unless another server has the CA", dir, ErrRetired, trusted)
	}
	return c, nil
}

// OpenActive opens a CA in order to issue certificates. It must be accepted, and have no activated successor.
func OpenActive(dir string) (*CA, error) {
	c, err := OpenAccepted(dir)
	if err != nil {
		return nil, err
	}
	if c.pins != nil {
		if accepted, err := identity.ReadCertificates(filepath.Join(c.pki, identity.FileCA)); err == nil && !accepted[0].Equal(c.Certificate) {
			c.Close()
			return nil, fmt.Errorf("%s is %w: wait until srrd has fetched the new one from another server", dir, ErrRetired)
		}
	}
	if next := Next(c.pki); next != nil && !next.Equal(c.Certificate) && SignedAny(next, identity.StoredCRLs(c.pki)) {
		c.Close()
		return nil, fmt.Errorf("%s is %w, and can only revoke: use the server on which srrctl ca replace activate ran", dir, ErrRetired)
	}
	return c, nil
}
