package identity_test

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
)

func serving(c tls.Certificate) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{c}, SessionTicketsDisabled: true}
}

// A console certificate does not authenticate a node, as client or as server.
func TestConsoleIsNoNode(t *testing.T) {
	p := pkitest.New(t, "prod")
	console, n2 := p.Console(p.Node("n1", 1)), p.Store("n2", 2)
	h, err := identity.HolderOf("prod", console.Leaf.URIs)
	if want := (identity.Holder{Kind: identity.KindConsole, Name: "n1", RouterID: 1}); err != nil || h != want {
		t.Fatalf("the holder is %v: %v", h, err)
	}
	if _, err := shake(t, n2.ServerTLS(), p.Client(console)); err == nil {
		t.Error("it is accepted as a client")
	}
	if _, err := shake(t, serving(console), n2.ClientTLSByName("n1")); err == nil {
		t.Error("it is accepted as a voter, a replica or a peer")
	}
	// An older release ignores the first URI.
	if h, err := identity.HolderOf("prod", console.Leaf.URIs[1:]); err != nil || h.Kind != identity.KindNode || h.RouterID != 1 || h.Name == "n1" {
		t.Errorf("an older release reads %v: %v", h, err)
	}
	node, _ := identity.Holder{Kind: identity.KindNode, Name: "n1", RouterID: 1}.URIs("prod")
	if h, err := identity.HolderOf("prod", slices.Concat(console.Leaf.URIs[:1], node)); err == nil {
		t.Errorf("a console with the node's own name is %v", h)
	}
}

// consoleHost is n1 with the identity that it lends to its console.
type consoleHost struct {
	*testing.T
	*identity.Console
	pki   *pkitest.PKI
	dir   string
	store *identity.Store
}

func newConsoleHost(t *testing.T, valid time.Duration) *consoleHost {
	h := &consoleHost{T: t, pki: pkitest.New(t, "prod")}
	h.dir = h.pki.NodeFor("n1", 1, valid)
	var err error
	h.store, err = identity.Open(identity.StoreOptions{Dir: h.dir, Cluster: "prod", Node: "n1", RouterID: 1})
	h.must(err)
	h.Console = identity.NewConsole(h.store)
	return h
}

func (h *consoleHost) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *consoleHost) certify() {
	h.Helper()
	q, node, err := h.Request()
	h.must(err)
	key, err := q.Verify(node)
	h.must(err)
	cert, _, err := h.pki.CA.IssueConsole(node, key, time.Now())
	h.must(err)
	h.must(h.Install(cert))
}

// process returns the store of a console process with the current trust bundle.
func (h *consoleHost) process() *identity.Store {
	s := identity.New(identity.StoreOptions{})
	h.must(s.Adopt(h.TrustBundle(), h.SignHandshake))
	return s
}

// lendsNodeKey reports whether the console can have the node's key sign.
func (h *consoleHost) lendsNodeKey() bool {
	message := strings.Repeat(" ", 64) + "TLS 1.3, server CertificateVerify\x00"
	_, err := h.SignHandshake(identity.Handshake{Message: []byte(message), Hash: crypto.SHA256})
	return err == nil
}

// A console with its own certificate is accepted as a console, never as a node, and is revoked with its node.
func TestConsoleWithItsOwnCertificate(t *testing.T) {
	h := newConsoleHost(t, ca.ValidNode)
	dir2 := h.pki.Node("n2", 2)
	n2, err := identity.Open(identity.StoreOptions{Dir: dir2, Cluster: "prod", Node: "n2", RouterID: 2})
	h.must(err)
	before := h.process()
	h.certify()
	user, err := identity.UserTLS([]*x509.Certificate{h.pki.CA.Certificate}, nil, h.pki.User("anna", identity.Viewer), "localhost")
	h.must(err)
	for who, client := range map[string]*tls.Config{
		"a browser": h.pki.Client(), "srrctl": user, "a node": n2.ClientTLS(1), "srrctl join": identity.EnrolTLS(h.pki.CA.Hash()),
	} {
		for when, process := range map[string]*identity.Store{"old": before, "new": h.process()} {
			if _, err := shake(t, process.ServerTLS(), client); err != nil {
				t.Errorf("%s, at a console with the %s papers: %v", who, when, err)
			}
		}
	}
	if _, err := shake(t, h.process().ServerTLS(), n2.ClientTLSByName("n1")); err == nil {
		t.Error("it is accepted as a voter, a replica or a peer")
	}
	h.Console = identity.NewConsole(h.store) // srrd has restarted
	if h.lendsNodeKey() {
		t.Error("the node's key signs for it")
	}
	process := h.process()
	h.pki.Revoke("node/n1", dir2)
	h.must(n2.Reload())
	if _, err := shake(t, process.ServerTLS(), n2.ClientTLS(1)); err == nil {
		t.Error("the console of a revoked node is accepted")
	}
}

// The node's key is lent exactly while the console has no usable certificate.
func TestConsoleBorrowsTheNodeKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newConsoleHost(t, 24*time.Hour)
		expect := func(when string, lent, due bool) {
			t.Helper()
			h.Changes()
			time.Sleep(time.Minute)
			if h.lendsNodeKey() != lent || (h.Err() != nil) != lent || h.Due() != due {
				t.Errorf("%s: lent %t, due %t: %v", when, h.lendsNodeKey(), h.Due(), h.Err())
			}
		}
		expect("at first", true, true)
		was := h.Changes()
		h.certify()
		if h.Changes() == was {
			t.Error("the console is not told of its certificate")
		}
		expect("certified", false, false)
		h.must(os.WriteFile(filepath.Join(h.dir, identity.FileConsole), []byte("damaged"), 0o644))
		expect("damaged", true, true)
		h.must(identity.WriteConsole(h.dir, h.pki.Console(h.dir).Leaf))
		expect("certifies a different key", true, true)
		h.certify()
		time.Sleep(48 * time.Hour)
		expect("expired with the node's", false, false)
		renewed, err := h.pki.CA.RenewNode("n1", ca.ValidNode, time.Now())
		h.must(err)
		h.must(h.store.Renew(renewed.TLS, renewed.Records))
		expect("expired, the node's renewed", true, true)
		h.certify()
		expect("renewed", false, false)
		h.pki.Revoke(renewed.TLS.SerialNumber.Text(16), h.dir)
		h.must(h.store.Reload())
		expect("the node's revoked by serial number", true, false)
	})
}

// A console accepts a known node whose certificate has expired: it may be renewing through it.
func TestConsoleKnowsTheMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newConsoleHost(t, ca.ValidNode)
		n2, err := identity.ReadCertificates(filepath.Join(h.pki.NodeFor("n2", 2, time.Hour), identity.FileNode))
		h.must(err)
		shown, was := tls.ConnectionState{HandshakeComplete: true, PeerCertificates: n2}, h.Changes()
		if _, ok := h.store.Node(shown); !ok || h.Changes() == was {
			t.Fatalf("accepted by srrd: %t; or the console is not told", ok)
		}
		time.Sleep(48 * time.Hour)
		if _, ok := h.process().Node(shown); !ok {
			t.Error("the console refuses it")
		}
	})
}
