// Package ca is the cluster's certificate authority: a directory with its key and a register of issued certificates.
// srrctl uses it on the CA host, and so does srrd, to enrol members, renew their certificates and sign the CRL.
package ca

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/atomicfile"
	"srr/internal/identity"
)

// The files of the directory.
const (
	fileKey    = "ca.key"
	fileCert   = "ca.crt"
	fileIssued = "issued.jsonl" // one line for each certificate and each revocation
	fileLock   = "lock"
)

// Validity periods.
const (
	validCA   = 20 * 365 * 24 * time.Hour
	ValidNode = 2 * 365 * 24 * time.Hour
	ValidUser = 365 * 24 * time.Hour
	validCRL  = 365 * 24 * time.Hour // each use of the CA signs a new CRL
	// backdate allows for clock skew between hosts.
	backdate = time.Hour
)

// CA is an open certificate authority. It holds an exclusive lock on its directory.
type CA struct {
	Cluster     string
	Certificate *x509.Certificate

	dir      *os.Root
	key      crypto.Signer
	lock     *os.File
	issued   []Entry
	bySerial map[string]int // indexes of issued
	pki      string         // the directory above, which has this host's certificates and CRLs
	number   *big.Int       // the highest of any known CRL of this CA
	pins     *identity.Pins // nil: the cluster is not shared
}

// Create makes the CA of a cluster in a directory, which must not hold one.
func Create(dir, cluster string, now time.Time) (*CA, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create a CA: %w", err)
	}
	c, err := openDir(dir)
	if err != nil {
		return nil, err
	}
	if err := c.create(cluster, now); err != nil {
		c.Close()
		return nil, fmt.Errorf("create a CA in %s: %w", dir, err)
	}
	return c, nil
}

func (c *CA) create(cluster string, now time.Time) error {
	if _, err := c.dir.Lstat(fileKey); !errors.Is(err, fs.ErrNotExist) {
		return errors.New("a CA already exists; a new one would invalidate every certificate of the cluster")
	}
	if _, err := (identity.Holder{Kind: identity.KindUser, Name: "x", Role: identity.Viewer}).URIs(cluster); err != nil {
		return err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	c.key, c.Cluster = key, cluster
	t := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "SRR cluster " + cluster},
		NotBefore: now.Add(-backdate), NotAfter: now.Add(validCA),
		URIs:                  []*url.URL{identity.ClusterURI(cluster)},
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
	}
	c.Certificate, err = c.sign(t, t, key.Public())
	if err != nil {
		return err
	}
	text, err := identity.EncodeKey(key)
	if err != nil {
		return err
	}
	if err := atomicfile.WriteFile(c.dir, fileCert, identity.EncodeCertificates(c.Certificate), 0o644); err != nil {
		return err
	}
	// The key is written last: its presence marks the CA as complete.
	return atomicfile.WriteFile(c.dir, fileKey, text, 0o600)
}

// ErrNone: the directory holds no CA.
var ErrNone = errors.New("no CA here")

// ErrBusy means that another process has the CA open.
var ErrBusy = errors.New("another command is using it, or a node is enrolling; try again")

// Stamp changes whenever the CA in a directory is replaced, or its certificate or register changes; "": there is no CA.
func Stamp(dir string) string {
	key, err := os.Lstat(filepath.Join(dir, fileKey))
	if err != nil {
		return ""
	}
	stamp := fmt.Sprint(key.ModTime().UnixNano(), key.Mode())
	for _, name := range []string{fileCert, fileIssued} {
		if file, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			stamp += fmt.Sprint(" ", file.ModTime().UnixNano(), file.Size())
		}
	}
	return stamp
}

// Open opens the CA in a directory.
func Open(dir string) (*CA, error) {
	if _, err := os.Lstat(filepath.Join(dir, fileKey)); errors.Is(err, fs.ErrNotExist) {
		if identity.Shared(filepath.Dir(dir)) {
			return nil, fmt.Errorf("%s: %w: run this on a server; srrd there fetches the CA from the other servers", dir, ErrNone)
		}
		where := "the host where srrctl ca init was run"
		if host := Host(filepath.Dir(dir)); host != "" {
			where = fmt.Sprintf("the CA host (last seen: %.64s)", host)
		}
		return nil, fmt.Errorf("%s: %w: run this on %s, or restore the CA from its backup", dir, ErrNone, where)
	}
	c, err := openDir(dir)
	if err != nil {
		return nil, err
	}
	if c.moved(dir) {
		c.Close()
		return nil, fmt.Errorf("open the CA: %w", ErrBusy)
	}
	if err := c.read(dir); err != nil {
		c.Close()
		return nil, fmt.Errorf("open the CA: %w", err)
	}
	return c, nil
}

// moved reports whether the directory was renamed while this process waited for its lock.
func (c *CA) moved(dir string) bool {
	locked, err := c.dir.Stat(".")
	named, missing := os.Stat(dir)
	return err != nil || missing != nil || !os.SameFile(locked, named)
}

func (c *CA) read(dir string) (err error) {
	c.pins, err = identity.ReadPins(c.pki)
	if err != nil {
		c.pins = &identity.Pins{} // users can still be revoked
	}
	c.key, err = identity.ReadKey(filepath.Join(dir, fileKey))
	if err != nil {
		return err
	}
	certs, err := identity.ReadCertificates(filepath.Join(dir, fileCert))
	if err != nil {
		return err
	}
	c.Certificate = certs[0]
	if len(c.Certificate.URIs) != 1 || *c.Certificate.URIs[0] != *identity.ClusterURI(c.Certificate.URIs[0].Host) {
		return fmt.Errorf("%s names no cluster", fileCert)
	}
	c.Cluster = c.Certificate.URIs[0].Host
	if err := c.readIssued(); err != nil {
		return err
	}
	return c.recoverRegister()
}

// openDir opens a directory that only its owner can access, and waits up to lockWait for its lock.
func openDir(dir string) (*CA, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("open the CA: %w", err)
	}
	c := &CA{dir: root, pki: filepath.Dir(filepath.Clean(dir)), number: new(big.Int), bySerial: map[string]int{}}
	if err := c.acquireLock(); err != nil {
		c.Close()
		return nil, fmt.Errorf("open the CA: %w", err)
	}
	return c, nil
}

func (c *CA) acquireLock() error {
	info, err := c.dir.Stat(".")
	if err != nil {
		return err
	}
	if info.Mode().Perm()&0o077 != 0 {
		return fmt.Errorf("%s is accessible to other users (chmod 700 %s)", c.dir.Name(), c.dir.Name())
	}
	c.lock, err = c.dir.OpenFile(fileLock, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	for wait := lockWait; ; wait -= lockPoll {
		err := unix.Flock(int(c.lock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if !errors.Is(err, unix.EWOULDBLOCK) {
			return err
		}
		if wait <= 0 {
			return ErrBusy
		}
		time.Sleep(lockPoll)
	}
}

// The CA's lock is only held briefly.
const (
	lockWait = 3 * time.Second
	lockPoll = 20 * time.Millisecond
)

// CheckDates returns an error if the CA is not valid at now: certificates issued then would be rejected.
func (c *CA) CheckDates(now time.Time) error {
	if now.Before(c.Certificate.NotBefore) || now.After(c.Certificate.NotAfter) {
		return fmt.Errorf("the CA is valid from %s to %s: correct the clock of its host, or replace the CA",
			c.Certificate.NotBefore.UTC().Format(time.DateOnly), c.Certificate.NotAfter.UTC().Format(time.DateOnly))
	}
	return nil
}

// Hash returns the SHA-256 of the CA's certificate, which an enrolling node pins.
func (c *CA) Hash() [sha256.Size]byte { return sha256.Sum256(c.Certificate.Raw) }

// Close releases the CA's lock.
func (c *CA) Close() {
	if c.lock != nil {
		_ = c.lock.Close() // nothing was written
	}
	_ = c.dir.Close()
}

// sign fills in the fields common to all certificates, and signs the template.
func (c *CA) sign(t, parent *x509.Certificate, key crypto.PublicKey) (*x509.Certificate, error) {
	serial := make([]byte, 8)
	if _, err := rand.Read(serial); err != nil {
		return nil, err
	}
	serial[0] = serial[0]&0x7f | 0x40 // positive, and always of the same length
	t.SerialNumber = new(big.Int).SetBytes(serial)
	der, err := x509.CreateCertificate(rand.Reader, t, parent, key, c.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}
