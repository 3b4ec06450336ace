package identity

import (
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
)

// TrustsCA reports whether the CA with a SHA-256 is among those of a directory of certificates.
func TrustsCA(dir string, hash [sha256.Size]byte) bool {
	cas, _ := readAuthorities(filepath.Join(dir, FileCA)) // without them it is not
	return slices.ContainsFunc(cas, func(c *x509.Certificate) bool { return sha256.Sum256(c.Raw) == hash })
}

// LocalNode returns the cluster and the node that the certificates in a directory name; zero values if there are none.
func LocalNode(dir string) (cluster string, node Holder, err error) {
	cas, err := readAuthorities(filepath.Join(dir, FileCA))
	if errors.Is(err, fs.ErrNotExist) {
		return "", Holder{}, nil
	}
	if err != nil {
		return "", Holder{}, fmt.Errorf("read certificates: %w", err)
	}
	for _, u := range cas[0].URIs {
		if u.Scheme == scheme {
			cluster = u.Host
		}
	}
	certs, err := ReadCertificates(filepath.Join(dir, FileRecords))
	if errors.Is(err, fs.ErrNotExist) { // a witness
		certs, err = ReadCertificates(filepath.Join(dir, FileNode))
	}
	if errors.Is(err, fs.ErrNotExist) || cluster == "" {
		return cluster, Holder{}, nil
	}
	if err != nil {
		return cluster, Holder{}, fmt.Errorf("read certificates: %w", err)
	}
	node, err = HolderOf(cluster, certs[0].URIs)
	return cluster, node, err
}
