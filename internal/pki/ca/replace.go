package ca

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"srr/internal/base/atomicfile"
	"srr/internal/identity"
)

// A CA is replaced in four steps: Prepare and Activate on the CA host, Trust and Finish on every member. Each may be
// repeated. Members keep their keys, and accept both CAs from Trust to Finish. These names exist meanwhile, in a
// directory of certificates.
const (
	FileNext = "next-ca.crt" // the certificate of the new CA
	DirOld   = "ca.old"      // the old CA after Activate; it can still revoke
	dirNext  = "ca.next"     // the new CA before Activate
)

// Next returns the certificate of the CA that replaces the present one; nil: none does.
func Next(pki string) *x509.Certificate {
	certs, err := identity.ReadCertificates(filepath.Join(pki, FileNext))
	if err != nil {
		return nil
	}
	return certs[0]
}

// Prepare creates the new CA beside the present one, which may be lost, and trusts it on this host.
func Prepare(pki string, now time.Time) error {
	cluster, self, err := memberAt(pki)
	if err != nil {
		return err
	}
	if self.Kind == identity.KindWitness {
		return errors.New("a witness cannot be the CA host: run this on a server")
	}
	c, err := Open(filepath.Join(pki, dirNext))
	if errors.Is(err, ErrNone) {
		if Next(pki) != nil {
			return fmt.Errorf("%s exists: a replacement is in progress; complete it, or if its CA is lost, delete that file and start again", filepath.Join(pki, FileNext))
		}
		c, err = Create(filepath.Join(pki, dirNext), cluster, now)
	}
	if err != nil {
		return err
	}
	defer c.Close()
	return Trust(pki, c.Certificate)
}

func memberAt(pki string) (string, identity.Holder, error) {
	cluster, self, err := identity.LocalNode(pki)
	if err == nil && cluster == "" {
		err = fmt.Errorf("%s: %w", pki, identity.ErrNoPKI)
	}
	return cluster, self, err
}

// Trust adds the new CA to those that a member accepts.
func Trust(pki string, next *x509.Certificate) error {
	cluster, _, err := memberAt(pki)
	if err != nil {
		return err
	}
	if !next.IsCA || len(next.URIs) != 1 || *next.URIs[0] != *identity.ClusterURI(cluster) {
		return fmt.Errorf("%.100q is not a CA of cluster %s: copy %s from the host where srrctl ca replace prepare ran", next.Subject, cluster, FileNext)
	}
	accepted, err := identity.ReadCertificates(filepath.Join(pki, identity.FileCA))
	if err != nil {
		return err
	}
	// The new CA is always the last. Taking the first for it would make Finish remove the new one.
	if accepted[0].Equal(next) {
		return fmt.Errorf("this is the CA that is already in use: copy %s from the host where srrctl ca replace prepare ran", FileNext)
	}
	others := slices.DeleteFunc(accepted, next.Equal)
	if err := writeCertificates(pki, FileNext, next); err != nil {
		return err
	}
	return writeCertificates(pki, identity.FileCA, append(others, next)...)
}

func writeCertificates(pki, name string, certs ...*x509.Certificate) error {
	root, err := os.OpenRoot(pki)
	if err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	defer root.Close()
	if err := atomicfile.WriteFile(root, name, identity.EncodeCertificates(certs...), 0o644); err != nil {
		return fmt.Errorf("write %s in %s: %w", name, pki, err)
	}
	return nil
}

// Activate makes the new CA the one that issues. Its first CRL tells the members to renew.
func Activate(pki string, now time.Time) error {
	present, prepared := filepath.Join(pki, identity.DirCA), filepath.Join(pki, dirNext)
	if Stamp(prepared) != "" {
		if certs, err := identity.ReadCertificates(filepath.Join(prepared, fileCert)); err != nil {
			return err
		} else if !certs[0].Equal(Next(pki)) {
			return fmt.Errorf("%s is not the CA that was prepared on this host: activate that CA on its own host, or repeat srrctl ca replace prepare here and trust on every other member", filepath.Join(pki, FileNext))
		}
		if err := os.Rename(present, filepath.Join(pki, DirOld)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("set the old CA aside: %w", err)
		}
		if err := os.Rename(prepared, present); err != nil {
			return fmt.Errorf("activate the new CA: %w", err)
		}
	}
	unprepared := errors.New("no new CA is prepared on this host: run srrctl ca replace prepare first")
	c, err := Open(present)
	if errors.Is(err, ErrNone) {
		return unprepared
	}
	if err != nil {
		return err
	}
	defer c.Close()
	if !c.Certificate.Equal(Next(pki)) {
		return unprepared
	}
	return c.Publish(now) // which also syncs the directory
}

// Finish removes all CAs but the new one from a member, with their CRLs and keys. It refuses while that would
// lock out this member or, unless forced, another one.
func Finish(pki string, force bool) error {
	next := Next(pki)
	accepted, _ := identity.ReadCertificates(filepath.Join(pki, identity.FileCA)) // it is rewritten below
	if next == nil && len(accepted) == 1 {
		return errors.New("no replacement is in progress: this member trusts only one CA")
	}
	if next == nil {
		return fmt.Errorf("no replacement is in progress: %s is missing or damaged; srrctl ca replace trust writes it", filepath.Join(pki, FileNext))
	}
	if len(pending(pki, next, identity.FileNode, identity.FileRecords)) > 0 {
		return errors.New("this member still has certificates from the old CA: run srrctl ca replace activate on the CA host, and wait until srrd here has renewed them")
	}
	if names := pending(pki, next, identity.FileMembers); len(names) > 0 && !force {
		return fmt.Errorf("last seen with a certificate from the old CA: %s; wait until srrd there has renewed it, or use --force if that member is lost for good", strings.Join(names, ", "))
	}
	err := identity.ReplaceCRLs(pki, func() ([]byte, error) {
		lists := AcceptedCRLs(pki, identity.StoredCRLs(pki), next)
		if len(lists) == 0 {
			return nil, fmt.Errorf("%s has no CRL of the new CA yet: wait, or copy it from the CA host", identity.FileCRLs)
		}
		return identity.EncodeCRLs(lists), writeCertificates(pki, identity.FileCA, next)
	})
	if err != nil {
		return err
	}
	if err := removeRetired(pki, next); err != nil {
		return err
	}
	return os.Remove(filepath.Join(pki, FileNext))
}

// AcceptedCRLs returns those CRLs that one of the cluster's CAs, or a CA for users on this host, has signed.
func AcceptedCRLs(pki string, lists []*x509.RevocationList, cluster ...*x509.Certificate) []*x509.RevocationList {
	users, _ := filepath.Glob(filepath.Join(pki, identity.DirUsers, "*")) // the pattern is valid
	accepted := slices.Clone(cluster)
	for _, file := range users {
		certs, _ := identity.ReadCertificates(file) // not every file is a CA
		accepted = append(accepted, certs...)
	}
	return slices.DeleteFunc(slices.Clone(lists), func(l *x509.RevocationList) bool {
		return !slices.ContainsFunc(accepted, func(by *x509.Certificate) bool { return l.CheckSignatureFrom(by) == nil })
	})
}

// removeRetired deletes the old CA, also on its former host, and any that was prepared but not chosen.
// A directory whose certificate is unreadable may hold the new key, and stays.
func removeRetired(pki string, next *x509.Certificate) error {
	for _, name := range []string{DirOld, dirNext, identity.DirCA} {
		dir := filepath.Join(pki, name)
		certs, err := identity.ReadCertificates(filepath.Join(dir, fileCert))
		if name == DirOld || err == nil && !certs[0].Equal(next) {
			if err := os.RemoveAll(dir); err != nil {
				return fmt.Errorf("remove the old CA: %w", err)
			}
		}
	}
	return nil
}

// pending names the members with a certificate in the files that is neither revoked nor signed by next.
func pending(pki string, next *x509.Certificate, files ...string) (names []string) {
	lists := identity.StoredCRLs(pki)
	for _, file := range files {
		certs, _ := identity.ReadCertificates(filepath.Join(pki, file)) // a member need not have each
		for _, c := range certs {
			h, err := identity.HolderOf(next.URIs[0].Host, c.URIs)
			member := h.Kind == identity.KindNode || h.Kind == identity.KindWitness || h.Kind == identity.KindRecords
			if err == nil && member && c.CheckSignatureFrom(next) != nil && !listed(lists, c) {
				names = append(names, h.Name)
			}
		}
	}
	return names
}
