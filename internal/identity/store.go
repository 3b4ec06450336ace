package identity

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// DefaultDir is where a node keeps its certificates.
const DefaultDir = "/etc/srr/pki"

// The files of a node's directory.
const (
	FileCA         = "ca.crt"      // the cluster's CA; several while it is replaced
	FileNode       = "node.crt"    // this node's certificate for TLS
	FileNodeKey    = "node.key"    // its key
	FileRecords    = "records.crt" // certifies the key that signs this node's records
	FileRecordsKey = "records.key"
	FileCRLs       = "crl.pem" // CRLs of all accepted CAs; optional
	DirUsers       = "users"   // *.crt and *.pem: additional CAs for users; optional
	DirCA          = "ca"      // on the CA host; in a shared cluster on every server
)

// interval is how often the files are polled. A poll costs a few system calls, and latency is not critical.
const interval = time.Second

// StoreOptions of Open.
type StoreOptions struct {
	Dir      string      // default DefaultDir
	Cluster  string      // required
	Node     string      // required: name of this node
	RouterID routerid.ID // 0: of a witness
	Rules    []Rule      // admit users of other CAs; the first match applies
	Remember bool        // Run writes FileMembers; otherwise the store only reads it
	Log      *slog.Logger
}

// Store holds this node's certificates and verifies those of peers. It is safe for concurrent use.
type Store struct {
	o                 StoreOptions
	rules             atomic.Pointer[[]Rule]
	current           atomic.Pointer[material]
	version           atomic.Uint64
	changes           atomic.Uint64          // of files and rules
	loadedFingerprint atomic.Pointer[string] // fingerprint of the files at the last load, successful or not
	damage            atomic.Pointer[error]  // why the last Reload failed; nil: it did not, or there never were files
	unsaved           atomic.Pointer[error]  // why FileMembers cannot be written; nil: it can
	damagedPins       atomic.Pointer[error]  // why FileKeys cannot be read; nil: it can, or there is none
	members           *members

	replacing   sync.Mutex                  // held while the next material is derived from the current one
	saving      sync.Mutex                  // held by SaveCRLs, before the lock of the directory and replacing
	unsavedCRLs atomic.Pointer[unsavedCRLs] // nil: FileCRLs is not known to lack any
}

// material is an immutable snapshot of the loaded files.
type material struct {
	authorities
	node       *tls.Certificate // nil: none
	records    *RecordKey       // nil: none
	revokedOwn bool             // one of these two was revoked
}

// RecordKey signs records.
type RecordKey struct {
	Certificate *x509.Certificate
	Key         crypto.Signer // Ed25519
}

// tlsKind is the kind of this node's certificate for TLS.
func (o *StoreOptions) tlsKind() Kind {
	if o.RouterID == 0 {
		return KindWitness
	}
	return KindNode
}

// howToIssue returns the command that issues this node's certificates on the CA host.
func (o *StoreOptions) howToIssue() string {
	if Shared(o.Dir) {
		return "on a server: srrctl node add NAME=ADDRESS, or srrctl node replace " + o.Node
	}
	if o.RouterID == 0 {
		return "srrctl ca issue witness " + o.Node
	}
	return fmt.Sprintf("srrctl ca issue node %s --router-id %s", o.Node, o.RouterID)
}

// ErrNoPKI means that the directory or its CA certificate is missing.
var ErrNoPKI = errors.New("no certificates: srrctl ca init creates a CA, srrctl join enrolls this node")

// New returns a store that trusts no peer until Reload or Run has read the directory.
func New(o StoreOptions) *Store {
	if o.Dir == "" {
		o.Dir = DefaultDir
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	s := &Store{o: o, members: &members{known: map[Holder]member{}}}
	s.rules.Store(&o.Rules)
	s.loadedFingerprint.Store(new(string))
	s.current.Store(&material{authorities: authorities{name: o.Cluster}})
	return s
}

// Open is New, and reads the directory.
func Open(o StoreOptions) (*Store, error) {
	s := New(o)
	if err := s.Reload(); err != nil {
		return nil, err
	}
	return s, nil
}

// SetRules replaces the rules.
func (s *Store) SetRules(rules []Rule) {
	rules = slices.Clone(rules)
	s.rules.Store(&rules)
	s.changes.Add(1)
}

// Reload reads the directory again. An error changes nothing, except for new revocations and pins. It is or wraps
// ErrNoPKI if there is nothing to read; any other error names the file to repair, and how.
func (s *Store) Reload() error {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	fingerprint := s.fingerprint()
	s.loadedFingerprint.Store(&fingerprint)
	old := s.current.Load()
	pins := s.readPins(old.pins)
	m, err := s.read(old, pins)
	if err == nil && (old.node != nil && m.node == nil || old.records != nil && m.records == nil) {
		err = fmt.Errorf("%s: this node's certificates are missing", s.o.Dir)
	}
	if err != nil {
		if !errors.Is(err, ErrNoPKI) || old.cluster != nil {
			s.damage.Store(&err)
			s.repinLocked(pins)
			s.enforceLocked(StoredCRLs(s.o.Dir))
		}
		return fmt.Errorf("read certificates: %w", err)
	}
	s.damage.Store(nil)
	s.readMembers()
	if m.node != nil { // a node also connects to itself, and to its mirror process
		s.members.record(&verified{leaf: m.node.Leaf, holder: Holder{Kind: s.o.tlsKind(), Name: s.o.Node, RouterID: s.o.RouterID}}, time.Time{})
	}
	s.current.Store(m)
	s.version.Add(1)
	s.changes.Add(1)
	return nil
}

// refresh reloads the files if they have changed. Warnings reports damage.
func (s *Store) refresh() {
	if s.fingerprint() != *s.loadedFingerprint.Load() {
		_ = s.Reload()
	}
}

// Version increases with each reload, which invalidates cached verification results.
func (s *Store) Version() uint64 { return s.version.Load() }

// HasNodeCertificate reports whether this node has a certificate for TLS by now.
func (s *Store) HasNodeCertificate() bool { return s.current.Load().node != nil }

// Revoked reports whether one of this node's certificates was revoked.
func (s *Store) Revoked() bool { return s.current.Load().revokedOwn }

// Run reloads changed files and logs expiry warnings until ctx ends. A change is loaded once the files are the same in
// two consecutive polls. Pins do not wait for that: they are replaced atomically, and may change in every poll while
// members join.
func (s *Store) Run(ctx context.Context) {
	last, told := "", map[string]time.Time{}
	for {
		s.logWarnings(time.Now(), told)
		select {
		case <-ctx.Done():
			return
		case <-clock.Next(interval):
		}
		now := s.fingerprint()
		switch {
		case now == *s.loadedFingerprint.Load():
		case now != last:
			s.repin()
		default:
			if err := s.Reload(); err != nil {
				s.o.Log.Error("the certificates have changed and cannot be used; the old ones are kept", "err", err)
			} else {
				s.o.Log.Info("certificates were read again", "path", s.o.Dir)
			}
		}
		last = now
		s.maintainMembers()
		if s.unsavedCRLs.Load() != nil {
			_ = s.SaveCRLs() // Warnings reports it
		}
	}
}

func (s *Store) maintainMembers() {
	s.members.age()
	if s.current.Load().cluster == nil || s.damage.Load() != nil {
		return
	}
	s.readMembers()
	if !s.o.Remember {
		return
	}
	if err := s.saveMembers(); err != nil {
		s.unsaved.Store(&err)
	} else {
		s.unsaved.Store(nil)
	}
}

func (s *Store) path(name string) string { return filepath.Join(s.o.Dir, name) }

// fingerprint changes with each change of a file.
func (s *Store) fingerprint() string {
	var b strings.Builder
	names := append([]string{FileCA, FileNode, FileNodeKey, FileRecords, FileRecordsKey, FileCRLs, FileKeys}, s.userFiles()...)
	for _, n := range names {
		b.WriteString(s.stamp(n))
	}
	return b.String()
}

// stamp changes with each change of one file.
func (s *Store) stamp(name string) string {
	info, err := os.Stat(s.path(name))
	if err != nil {
		return fmt.Sprintf("%s %t\n", name, errors.Is(err, fs.ErrNotExist))
	}
	return fmt.Sprintf("%s %d %d %s\n", name, info.ModTime().UnixNano(), info.Size(), info.Mode())
}

func (s *Store) userFiles() []string {
	entries, err := os.ReadDir(s.path(DirUsers))
	if err != nil {
		return nil // Reload says why
	}
	var names []string
	for _, e := range entries {
		if ext := filepath.Ext(e.Name()); ext == ".crt" || ext == ".pem" {
			names = append(names, filepath.Join(DirUsers, e.Name()))
		}
	}
	return names
}

func (s *Store) read(old *material, pins *Pins) (*material, error) {
	m := &material{authorities: authorities{name: s.o.Cluster, revoked: map[revocation]bool{}, members: s.members, pins: pins}}
	m.paths = newPathCache()
	err := m.readAuthorities(s)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", s.path(FileCA), ErrNoPKI)
	}
	if err != nil {
		return nil, err
	}
	m.add(old.lists) // an older file undoes no revocation
	return m, m.readOwn(s)
}

func (m *material) readAuthorities(s *Store) (err error) {
	m.cluster, err = readAuthorities(s.path(FileCA))
	if err != nil {
		return err
	}
	for _, c := range m.cluster {
		if err := ofCluster(c, s.o.Cluster); err != nil {
			return fmt.Errorf("%s: %w", s.path(FileCA), err)
		}
	}
	for _, n := range s.userFiles() {
		cas, err := readAuthorities(s.path(n))
		if err != nil {
			return err
		}
		m.users = append(m.users, cas...)
	}
	lists, err := ReadCRLs(s.path(FileCRLs))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, l := range lists {
		if err := m.revoke(l); err != nil {
			return fmt.Errorf("%s: %w", s.path(FileCRLs), err)
		}
	}
	return nil
}

// ofCluster rejects the CA of another cluster. A CA not created by srrctl names no cluster, and is accepted.
func ofCluster(ca *x509.Certificate, cluster string) error {
	for _, u := range ca.URIs {
		if u.Scheme == scheme && *u != *ClusterURI(cluster) {
			return fmt.Errorf("the CA belongs to cluster %.40q, but the configuration names %q", u.Host, cluster)
		}
	}
	return nil
}

// readOwn reads this node's certificates. Both may be missing; the host can then verify peers but not authenticate
// itself.
func (m *material) readOwn(s *Store) error {
	chain, key, err := s.readPair(FileNode, FileNodeKey)
	if err != nil {
		return err
	}
	if chain != nil {
		if err := m.verifyOwn(s, s.o.tlsKind(), chain, x509.ExtKeyUsageServerAuth); err != nil {
			return fmt.Errorf("%s: %w", s.path(FileNode), err)
		}
		m.node = &tls.Certificate{PrivateKey: key, Leaf: chain[0]}
		for _, c := range m.withRoot(chain) {
			m.node.Certificate = append(m.node.Certificate, c.Raw)
		}
	}
	if s.o.RouterID == 0 {
		return nil // a witness floods nothing
	}
	if chain, key, err = s.readPair(FileRecords, FileRecordsKey); err != nil || chain == nil {
		return err
	}
	if err := m.verifyOwn(s, KindRecords, chain, RecordsUse); err != nil {
		return fmt.Errorf("%s: %w", s.path(FileRecords), err)
	}
	if _, ok := chain[0].PublicKey.(ed25519.PublicKey); !ok || len(chain[0].Raw) > medium.MaxCertificate {
		return fmt.Errorf("%s: want an Ed25519 key and at most %d bytes", s.path(FileRecords), medium.MaxCertificate)
	}
	m.records = &RecordKey{chain[0], key}
	return nil
}

// readPair reads a certificate chain and its key.
func (s *Store) readPair(certFile, keyFile string) ([]*x509.Certificate, crypto.Signer, error) {
	chain, err := ReadCertificates(s.path(certFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	key, err := ReadKey(s.path(keyFile))
	if err != nil {
		return nil, nil, err
	}
	type comparable interface{ Equal(crypto.PublicKey) bool }
	if p, ok := key.Public().(comparable); !ok || !p.Equal(chain[0].PublicKey) {
		return nil, nil, fmt.Errorf("%s is not the key of %s", s.path(keyFile), s.path(certFile))
	}
	return chain, key, nil
}

// verifyOwn verifies a certificate of this node. An expired one causes a warning, but is still used.
func (m *material) verifyOwn(s *Store, kind Kind, chain []*x509.Certificate, use x509.ExtKeyUsage) error {
	v, err := m.verify(chain, use, time.Time{})
	if errors.Is(err, ErrNotPinned) { // a member that has just enrolled may lack the revision with its keys
		v.holder, err = HolderOf(m.name, chain[0].URIs)
	}
	want := Holder{Kind: kind, Name: s.o.Node, RouterID: s.o.RouterID}
	switch {
	case errors.Is(err, ErrRevoked):
		m.revokedOwn = true // reported by Warnings
	case err != nil:
		return err
	case v.holder != want:
		return fmt.Errorf("it is of %s, this is %s: %s", v.holder, want, s.o.howToIssue())
	}
	return nil
}

// withRoot appends the CA's certificate, because an enrolling node knows only its hash.
func (m *material) withRoot(chain []*x509.Certificate) []*x509.Certificate {
	chain = slices.Clone(chain)
	for _, ca := range m.cluster {
		last := chain[len(chain)-1]
		if !slices.ContainsFunc(chain, ca.Equal) && last.CheckSignatureFrom(ca) == nil {
			return append(chain, ca)
		}
	}
	return chain
}
