package certsync

import (
	"context"
	"crypto/x509"
	"io"
	"log"
	"log/slog"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/enrol"
	"srr/internal/transport/members"
)

// member is a store, a Syncer and, if it listens, the HTTP side of a vote port.
type member struct {
	*identity.Store
	dir    string
	alarms sync.Map
}

// cluster has the servers n1, which is the CA host, and n2; the server n3, which does not listen; and the witness pi.
type cluster struct {
	*testing.T
	members map[string]*member
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// newCluster starts members whose certificates and CRL were issued at a time. They know each other's keys.
func newCluster(t *testing.T, issued time.Time) *cluster {
	return newClusterSince(t, time.Now().AddDate(-5, 0, 0), issued)
}

// newClusterSince also chooses when the CA was created.
func newClusterSince(t *testing.T, created, issued time.Time) *cluster {
	t.Parallel()
	c, root := &cluster{t, map[string]*member{}}, t.TempDir()
	authority, err := ca.Create(filepath.Join(root, "n1", identity.DirCA), "main", created)
	c.must(err)
	defer authority.Close()
	list, err := authority.CRL(issued)
	c.must(err)
	ids := map[string]routerid.ID{"n1": 1, "n2": 2, "n3": 3, "pi": 0}
	var known []*x509.Certificate
	for name, id := range ids {
		keys, err := ca.NewPrivateKeys()
		c.must(err)
		certs, err := authority.IssueNode(ca.Node{Name: name, RouterID: id}, keys.Public(), ca.ValidNode, issued)
		c.must(err)
		c.must(ca.WriteNode(filepath.Join(root, name), authority.Certificate, list, certs, &keys))
		known = append(known, certs.TLS)
	}
	var endpoints members.Directory
	for name, id := range ids {
		m := &member{dir: filepath.Join(root, name)}
		c.must(os.WriteFile(filepath.Join(m.dir, identity.FileMembers), identity.EncodeCertificates(known...), 0o644))
		m.Store, err = identity.Open(identity.StoreOptions{Dir: m.dir, Cluster: "main", Node: name, RouterID: id, Remember: true})
		c.must(err)
		c.members[name] = m
		if name != "n3" {
			endpoints = append(endpoints, members.Endpoint{Member: name, Port: members.VotePort, Addresses: c.listen(m)})
		}
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(func() { stop(); running.Wait() })
	for name, m := range c.members {
		s := New(Options{
			Network: sockets.Host{}, Identity: m.Store, Dir: m.dir, Node: name, Directory: func() members.Directory { return endpoints },
			Alarm: func(subject, text string) { m.alarms.Store(subject, text) }, Log: slog.New(slog.NewTextHandler(t.Output(), nil)).With("on", name),
		})
		running.Go(func() { s.Run(ctx) })
		running.Go(func() { m.Run(ctx) })
	}
	return c
}

// listen returns the addresses of a member whose first link is lost.
func (c *cluster) listen(m *member) []netip.AddrPort {
	s := httptest.NewUnstartedServer(enrol.ForVoters(m.Store, m.dir, slog.New(slog.DiscardHandler)))
	s.TLS, s.Config.ErrorLog = m.ServerTLS(), log.New(io.Discard, "", 0)
	s.StartTLS()
	c.Cleanup(s.Close)
	working := netip.MustParseAddrPort(s.Listener.Addr().String())
	return []netip.AddrPort{netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), working.Port()), working}
}

// await waits until a condition holds on the members named, or on all. It is shorter than pollInterval.
func (c *cluster) await(what string, holds func(*member) bool, names ...string) {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), 45*time.Second)
	defer cancel()
	if names == nil {
		names = []string{"n1", "n2", "n3", "pi"}
	}
	for range clock.Every(ctx, 50*time.Millisecond) {
		names = slices.DeleteFunc(names, func(name string) bool { return holds(c.members[name]) })
		if len(names) == 0 {
			return
		}
	}
	c.Fatalf("%v: waited in vain for %s; alarm %q", names, what, c.members[names[0]].alarm())
}

func (m *member) alarm() string {
	text, _ := m.alarms.Load("certificates")
	s, _ := text.(string)
	return s
}

func alarmed(text string) func(*member) bool {
	return func(m *member) bool { return strings.Contains(m.alarm(), text) }
}

func (m *member) renewed() bool {
	due, _ := m.RenewalDue(time.Now())
	return !due && m.alarm() == ""
}

func (m *member) caDir() string { return filepath.Join(m.dir, identity.DirCA) }

// TestRevocationReachesAll includes the witness, the server that must poll, and the revoked server. The CA only
// notes the revocation in its register; its host signs the CRL.
func TestRevocationReachesAll(t *testing.T) {
	c := newCluster(t, time.Now())
	c.await("the CA to be found", func(m *member) bool { _, err := os.Stat(filepath.Join(m.dir, ca.FileHost)); return err == nil })
	authority, err := ca.Open(c.members["n1"].caDir())
	c.must(err)
	_, err = authority.Revoke("node/n2", time.Now())
	authority.Close()
	c.must(err)
	c.await("the revocation", func(m *member) bool { return m.MemberRevoked("n2") })
	if !c.members["n2"].Revoked() {
		t.Error("n2 does not know that it is revoked")
	}
}

func TestRenewsAfterExpiry(t *testing.T) {
	c := newCluster(t, time.Now().AddDate(-3, 0, 0))
	c.await("a renewal and a current CRL", func(m *member) bool { return m.renewed() && m.CRLs()[0].NextUpdate.After(time.Now()) })
}

func TestRenewsAfterClockWasAhead(t *testing.T) {
	c := newCluster(t, time.Now().AddDate(10, 0, 0))
	c.await("a valid certificate", func(m *member) bool {
		own, _ := m.Certificates()
		return m.renewed() && own.NotBefore.Before(time.Now())
	})
}

// TestLostCA: its host raises an alarm although nothing is due, until the CA is restored on another server.
func TestLostCA(t *testing.T) {
	c := newCluster(t, time.Now())
	n1, backup := c.members["n1"], filepath.Join(t.TempDir(), "ca")
	c.await("the CA to be found", func(m *member) bool { _, err := os.Stat(filepath.Join(m.dir, ca.FileHost)); return err == nil })
	c.must(os.Rename(n1.caDir(), backup))
	c.await("the alarm", alarmed("no reachable member has the CA"), "n1")
	c.must(os.Rename(backup, c.members["n2"].caDir()))
	c.await("the end of the alarm", (*member).renewed, "n1")
}

// TestReplaceCA: the operator activates the new CA too early, and tries to finish too early.
func TestReplaceCA(t *testing.T) {
	c := newCluster(t, time.Now().Add(-time.Minute))
	n1 := c.members["n1"]
	c.must(ca.Prepare(n1.dir, time.Now()))
	next := ca.Next(n1.dir)
	migrated := func(m *member) bool {
		own, _ := m.Certificates()
		return own.CheckSignatureFrom(next) == nil
	}
	c.must(ca.Trust(c.members["n2"].dir, next))
	c.must(ca.Trust(c.members["n3"].dir, next))
	c.must(ca.Activate(n1.dir, time.Now()))
	c.await("the witness to hold the others back", alarmed("pi does not trust"), "n1", "n2", "n3")
	if err := ca.Finish(n1.dir, true); err == nil || migrated(n1) {
		t.Fatalf("n1 does not wait for the witness: %v", err)
	}
	c.must(ca.Trust(c.members["pi"].dir, next))
	c.await("certificates from the new CA", func(m *member) bool { return migrated(m) && m.renewed() })
	c.await("the last step", func(m *member) bool { return ca.Finish(m.dir, false) == nil })
	for name, m := range c.members {
		c.must(m.Reload())
		if p := m.TrustBundle(); len(p.Authorities) != 1 || len(identity.StoredCRLs(m.dir)) != 1 || len(m.Warnings(time.Now())) != 0 {
			t.Errorf("%s: %d CAs, %d CRLs, warnings %v", name, len(p.Authorities), len(identity.StoredCRLs(m.dir)), m.Warnings(time.Now()))
		}
	}
}

// TestReplaceCAOnAnotherServer: the old CA stays on n1, which all members ask first.
func TestReplaceCAOnAnotherServer(t *testing.T) {
	c := newCluster(t, time.Now().Add(-time.Minute))
	n1, n2 := c.members["n1"], c.members["n2"]
	c.await("the CA to be found", func(m *member) bool { return ca.Host(m.dir) == "n1" })
	c.must(ca.Prepare(n2.dir, time.Now()))
	next := ca.Next(n2.dir)
	for _, m := range c.members {
		c.must(ca.Trust(m.dir, next))
	}
	c.must(ca.Activate(n2.dir, time.Now()))
	c.await("certificates from the new CA", func(m *member) bool {
		own, _ := m.Certificates()
		return own.CheckSignatureFrom(next) == nil && ca.Host(m.dir) == "n2"
	})
	c.await("the last step", func(m *member) bool { return ca.Finish(m.dir, false) == nil })
	if ca.Stamp(n1.caDir()) != "" || ca.Stamp(n2.caDir()) == "" {
		t.Error("want the old CA deleted on n1, and the new one kept on n2")
	}
}

// TestReplaceInvalidCA: the CA has expired, or was created while the clock was ahead.
func TestReplaceInvalidCA(t *testing.T) {
	t.Parallel()
	for name, years := range map[string]int{"expired": -21, "not yet valid": 10} {
		t.Run(name, func(t *testing.T) {
			then := time.Now().AddDate(years, 0, 0)
			c := newClusterSince(t, then, then)
			n1 := c.members["n1"]
			c.must(ca.Prepare(n1.dir, time.Now()))
			for _, m := range c.members {
				c.must(ca.Trust(m.dir, ca.Next(n1.dir)))
			}
			c.must(ca.Activate(n1.dir, time.Now()))
			c.await("the last step", func(m *member) bool { return ca.Finish(m.dir, false) == nil })
			c.await("the end of all warnings", func(m *member) bool { return m.renewed() && len(m.Warnings(time.Now())) == 0 })
		})
	}
}
