package authority

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/certsync"
	"srr/internal/pki/enrol"
	"srr/internal/transport/members"
)

type member struct {
	*identity.Store
	*Replicator
	name, dir string
	unshared  atomic.Bool
}

// cluster has the servers n1, which has the CA, n2 and n3, and the witness pi. None runs before start.
type cluster struct {
	*testing.T
	n1, n2, n3, pi *member
	cas            CAs
	pins           identity.Pins
	endpoints      members.Directory
	partitioned    atomic.Bool // no member reaches another
	requests       atomic.Int64
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) all() []*member { return []*member{c.n1, c.n2, c.n3, c.pi} }

// newCluster issues the members' certificates some years from now.
func newCluster(t *testing.T, years int) *cluster {
	t.Parallel()
	c, root := &cluster{T: t}, t.TempDir()
	authority, err := ca.Create(filepath.Join(root, "n1", identity.DirCA), "main", time.Now().AddDate(-10, 0, 0))
	c.must(err)
	list, err := authority.CRL(time.Now())
	c.must(err)
	add := func(name string, id routerid.ID) *member {
		m := &member{name: name, dir: filepath.Join(root, name)}
		keys, err := ca.NewPrivateKeys()
		c.must(err)
		certs, err := authority.IssueNode(ca.Node{Name: name, RouterID: id, DNS: []string{"www.example"}}, keys.Public(), ca.ValidNode, time.Now().AddDate(years, 0, 0))
		c.must(err)
		c.must(ca.WriteNode(m.dir, authority.Certificate, list, certs, &keys))
		m.Store, err = identity.Open(identity.StoreOptions{Dir: m.dir, Cluster: "main", Node: name, RouterID: id})
		c.must(err)
		pin, _ := m.OwnPin()
		c.pins.Members = append(c.pins.Members, pin)
		c.listen(m)
		return m
	}
	c.n1, c.n2, c.n3 = add("n1", 1), add("n2", 2), add("n3", 3)
	servers := c.endpoints
	c.pi = add("pi", 0)
	c.endpoints, c.cas.Issuer = servers, authority.Certificate.Raw
	authority.Close()
	c.install(c.all()...)
	return c
}

func (c *cluster) listen(m *member) {
	m.Replicator = New(Options{
		Dir: m.dir, Name: m.name, Network: sockets.Host{}, Identity: m.Store, CAs: func() (CAs, bool) { return CAs{}, !m.unshared.Load() },
		Servers: func() members.Directory { return c.endpoints }, Alarm: func(string) {}, Log: slog.New(slog.DiscardHandler),
	})
	mux := enrol.ForVoters(m.Store, m.dir, slog.New(slog.DiscardHandler)).(*http.ServeMux)
	m.Register(mux)
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.requests.Add(1)
		if c.partitioned.Load() {
			panic(http.ErrAbortHandler)
		}
		mux.ServeHTTP(w, r)
	}))
	s.TLS, s.Config.ErrorLog = m.ServerTLS(), log.New(io.Discard, "", 0)
	s.StartTLS()
	c.Cleanup(s.Close)
	at := netip.MustParseAddrPort(s.Listener.Addr().String())
	c.endpoints = append(c.endpoints, members.Endpoint{Member: m.name, Port: members.PeerPort, Addresses: []netip.AddrPort{at}})
}

func (c *cluster) install(members ...*member) {
	c.Helper()
	for _, m := range members {
		c.must(errors.Join(Install(m.dir, c.cas, c.pins), m.Reload()))
	}
}

// start runs members, none of which may raise a renewal alarm.
func (c *cluster) start(started ...*member) {
	ctx, stop := context.WithCancel(c.Context())
	var running sync.WaitGroup
	c.Cleanup(func() { stop(); running.Wait() })
	for _, m := range started {
		syncer := certsync.New(certsync.Options{
			Network: sockets.Host{}, Identity: m.Store, Dir: m.dir, Node: m.name, Directory: func() members.Directory { return c.endpoints },
			Alarm: func(subject, text string) { c.Errorf("alarm %s on %s: %s", subject, m.name, text) }, Log: slog.New(slog.DiscardHandler),
		})
		running.Go(func() { syncer.Run(ctx) })
		running.Go(func() { m.Store.Run(ctx) })
		if m != c.pi {
			running.Go(func() { m.Replicator.Run(ctx) })
		}
	}
}

func (c *cluster) await(what string, holds func(*member) bool, members ...*member) {
	c.Helper()
	for _, m := range members {
		for limit := time.Now().Add(time.Minute); !holds(m); time.Sleep(50 * time.Millisecond) {
			if time.Now().After(limit) {
				c.Fatalf("%s: not on %s", what, m.name)
			}
		}
	}
}

func (c *cluster) withCA(dir string, f func(*ca.CA)) {
	c.Helper()
	authority, err := ca.OpenAccepted(dir)
	c.must(err)
	defer authority.Close()
	f(authority)
}

func (m *member) caDir() string { return filepath.Join(m.dir, identity.DirCA) }

func (c *cluster) issueUser(m *member, name string) (user tls.Certificate) {
	c.withCA(m.caDir(), func(authority *ca.CA) {
		key, err := ca.NewKey()
		c.must(err)
		cert, err := authority.IssueUser(name, identity.Administrator, key.Public(), ca.ValidUser, time.Now())
		c.must(err)
		user = tls.Certificate{Certificate: [][]byte{cert.Raw}, PrivateKey: key, Leaf: cert}
	})
	return user
}

func (c *cluster) revoke(dir, what string) {
	c.withCA(dir, func(authority *ca.CA) {
		_, err := authority.Revoke(what, time.Now())
		c.must(errors.Join(err, authority.Publish(time.Now())))
	})
}

func (c *cluster) awaitRegistered(name string, members ...*member) {
	c.await(name+" is registered", func(m *member) (found bool) {
		c.withCA(m.caDir(), func(authority *ca.CA) {
			found = slices.ContainsFunc(authority.Issued(), func(e ca.Entry) bool { return e.Name == name })
		})
		return found
	}, members...)
}

func refuses(user tls.Certificate) func(*member) bool {
	return func(m *member) bool {
		_, err := m.User(tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{user.Leaf}})
		return errors.Is(err, identity.ErrRevoked)
	}
}

func renewed(m *member) bool {
	speak, sign := m.Certificates()
	return ca.Current(speak, m.Issuer(), nil) && ca.Current(sign, m.Issuer(), nil) && !identity.Due(speak, time.Now())
}

func TestRevocationsOnBothSidesOfAPartition(t *testing.T) {
	c := newCluster(t, 0)
	c.start(c.all()...)
	c.await("the key", (*member).HasKey, c.n2, c.n3)
	alice, bob := c.issueUser(c.n1, "alice"), c.issueUser(c.n2, "bob")
	c.awaitRegistered("alice", c.n2)
	c.awaitRegistered("bob", c.n3)
	c.partitioned.Store(true)
	c.revoke(c.n2.caDir(), "user/alice")
	c.revoke(c.n3.caDir(), "user/bob")
	c.partitioned.Store(false)
	c.await("alice is refused", refuses(alice), c.all()...)
	c.await("bob is refused", refuses(bob), c.all()...)
	last, since := "", time.Now()
	c.await("one CRL, which nobody signs again", func(m *member) bool {
		if now := string(identity.EncodeCRLs(identity.StoredCRLs(m.dir))); now != last {
			last, since = now, time.Now()
		}
		return len(m.CRLs()) == 1 && time.Since(since) > 4*time.Second
	}, c.all()...)
}

func TestSilentAtRest(t *testing.T) {
	c := newCluster(t, 0)
	c.start(c.all()...)
	c.await("the key", (*member).HasKey, c.n2, c.n3)
	last, since := int64(0), time.Now()
	c.await("three ticks without a request", func(*member) bool {
		if now := c.requests.Load(); now != last {
			last, since = now, time.Now()
		}
		return time.Since(since) > 3*time.Second
	}, c.n1)
}

func TestRotationWhileMembersAreOff(t *testing.T) {
	c := newCluster(t, 0)
	c.start(c.n1, c.n2)
	c.await("the key", (*member).HasKey, c.n2)
	alice, former := c.issueUser(c.n1, "alice"), c.n1.Issuer()
	c.awaitRegistered("alice", c.n2)
	next, err := Generate(c.n2.dir, "main")
	c.must(err)
	c.install(c.n2) // an unrelated revision keeps the pending key
	c.cas = CAs{Issuer: next, Accepted: [][]byte{former.Raw, next}}
	c.install(c.n1, c.n2)
	c.await("new certificates", renewed, c.n1, c.n2)
	c.revoke(ca.OtherDir(c.n2.dir, former), "user/alice")
	c.await("the former CA revokes", refuses(alice), c.n1)

	c.cas.Accepted = nil
	c.install(c.all()...)
	c.start(c.n3, c.pi)
	c.await("new certificates", renewed, c.all()...)
	for _, m := range c.all() {
		own, _ := m.Certificates()
		if slices.Contains(own.DNSNames, "www.example") != (m != c.pi) {
			t.Errorf("%s has the host names %v", m.name, own.DNSNames)
		}
		if ca.SignedAny(former, identity.StoredCRLs(m.dir)) || slices.ContainsFunc(allDirs(m.dir), func(dir string) bool { return former.Equal(ca.CertificateIn(dir)) }) {
			t.Errorf("%s keeps the former CA", m.name)
		}
	}
	issuer := enrol.ConsoleIssuer{Dir: c.n3.caDir(), Log: slog.New(slog.DiscardHandler)}
	c.must(issuer.CertifyOwn(identity.NewConsole(c.n3.Store)))
}

func TestCertificatesTenYearsOffAreReissued(t *testing.T) {
	for name, years := range map[string]int{"expired": -10, "not valid yet": 10} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, years)
			c.start(c.all()...)
			c.await("new certificates", renewed, c.all()...)
		})
	}
}

func TestOnlyPinnedServersGetTheKey(t *testing.T) {
	c := newCluster(t, 0)
	gets := func(config *tls.Config) bool {
		response, err := c.endpoints[0].Request(t.Context(), sockets.Host{}, config, http.MethodGet, keyPath+ca.ID(c.n1.Issuer()), nil)
		c.must(err)
		defer response.Body.Close()
		return response.StatusCode == http.StatusOK
	}
	as := func(cert tls.Certificate) *tls.Config {
		config := c.n2.ClientTLSByName("n1")
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &cert, nil }
		return config
	}
	c.must(c.n3.exchange(t.Context(), c.endpoints[0]))
	if !c.n3.HasKey() || gets(c.pi.ClientTLSByName("n1")) || gets(as(tls.Certificate{})) || gets(as(c.issueUser(c.n1, "alice"))) {
		t.Error("want the key on a server, and not for a witness, a guest or a user")
	}
	c.pins = identity.Pins{Members: c.pins.Members[:2], Removed: c.pins.Members[2:]}
	c.must(Install(c.n1.dir, c.cas, c.pins))
	if gets(c.n3.ClientTLSByName("n1")) || !gets(c.n2.ClientTLSByName("n1")) {
		t.Error("a removal does not count before the store is reloaded")
	}
	c.install(c.n3)
	if ca.Stamp(c.n3.caDir()) != "" {
		t.Error("a removed server keeps the key")
	}
	c.n1.unshared.Store(true)
	if gets(c.n2.ClientTLSByName("n1")) {
		t.Error("a node that is not shared sends the key")
	}
}

func TestDamagedKeyIsFetchedAgain(t *testing.T) {
	c := newCluster(t, 0)
	c.must(c.n2.exchange(t.Context(), c.endpoints[0]))
	c.must(os.WriteFile(filepath.Join(c.n1.caDir(), "ca.key"), nil, 0o600))
	if err := c.n1.maintain(time.Now()); !errors.Is(err, errNoKey) {
		t.Errorf("with a damaged key: %v", err)
	}
	c.must(errors.Join(c.n1.exchange(t.Context(), c.endpoints[1]), c.n1.maintain(time.Now())))
}

func TestRootSignature(t *testing.T) {
	c := newCluster(t, 0)
	sig, err := SignRoot(c.n1.dir, []byte("digest"))
	c.must(err)
	if !VerifyRoot(c.pi.dir, []byte("digest"), sig) || VerifyRoot(c.pi.dir, []byte("other"), sig) {
		t.Error("want a signature of this digest only")
	}
}
