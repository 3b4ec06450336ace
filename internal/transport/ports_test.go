package transport_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/base/sockets"
	"srr/internal/config"
	"srr/internal/identity"
	"srr/internal/lease"
	"srr/internal/lease/votes"
	"srr/internal/medium"
	"srr/internal/medium/peers"
	"srr/internal/medium/peers/protocol"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/server"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
	"srr/internal/platform"
	"srr/internal/transport"
	"srr/internal/transport/porttest"
	"srr/internal/witness"
)

// kind is a kind of certificate with the expected outcomes: + served, - refused or closed.
type kind struct {
	name  string
	issue func(n *node, name string) []tls.Certificate
	// For the requests, in their order: on a new connection, and on that connection after node.changeTrust.
	fresh, open string
	// The same for a server with that certificate, which the node dials for votes, and for a mirror or a peer.
	dialed, stillDialed string
}

// The eight requests are read, prepare and HTTP at the vote port; a hello at the mirror port; and records,
// relay, HTTP, and HTTP during an enrolment at the peer port.
var kinds = []kind{
	{"node", member(1, nil), "++++++++", "++++++++", "++", "++"},
	{"witness", member(0, nil), "+-+-----", "+-+-----", "+-", "+-"},
	{"console", console, "--------", "--------", "--", "--"},
	{"user", user, "-------+", "-------+", "--", "--"},
	{"none", none, "-------+", "-------+", "--", "--"},
	{"revoked", member(1, revoke), "--------", "--------", "--", "--"},
	{"revoked later", member(1, doom), "++++++++", "--------", "++", "--"},
	{"witness revoked later", member(0, doom), "+-+-----", "--------", "+-", "--"},
	{"expired, key known", expired(true), "++++++++", "++++++++", "++", "++"},
	{"expired, key unknown", expired(false), "--------", "--------", "--", "--"},
	{"foreign CA", foreign, "--------", "--------", "--", "--"},
	{"CA removed later", retired, "++++++++", "--------", "++", "--"},
	{"CA replaced later", replaced, "++++++++", "++++++++", "++", "++"},
}

// TestPorts tries each kind of certificate at the real servers of the three ports, and as a server that is
// dialed. All connections stay idle while the trust changes.
func TestPorts(t *testing.T) {
	n := newNode(t)
	type cell struct {
		what        string
		certs       []tls.Certificate
		connect     func([]tls.Certificate) (net.Conn, error)
		fresh, open bool
		conn        net.Conn
	}
	var cells []*cell
	for _, k := range kinds {
		add := func(what string, fresh, open byte, connect func(name string, certs []tls.Certificate) (net.Conn, error)) {
			name := fmt.Sprint("c", len(cells)) // a voter keeps one connection for each name
			cells = append(cells, &cell{
				what: k.name + ", " + what, certs: k.issue(n, name), fresh: fresh == '+', open: open == '+',
				connect: func(certs []tls.Certificate) (net.Conn, error) { return connect(name, certs) },
			})
		}
		for i, r := range n.requests() {
			add(r.name, k.fresh[i], k.open[i], func(_ string, certs []tls.Certificate) (net.Conn, error) { return n.ask(r, certs) })
		}
		add("dialed as a voter", k.dialed[0], k.stillDialed[0], func(name string, certs []tls.Certificate) (net.Conn, error) {
			return n.dial(n.store.ClientTLSByName(name), certs)
		})
		add("dialed as a replica or peer", k.dialed[1], k.stillDialed[1], func(name string, certs []tls.Certificate) (net.Conn, error) {
			return n.dial(transport.NodeTLS(n.store, name), certs)
		})
	}
	for _, c := range cells {
		conn, err := c.connect(c.certs)
		if (err == nil) != c.fresh || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s, on a new connection: %v", c.what, err)
		}
		if err == nil {
			c.conn = conn
		}
	}
	n.changeTrust()
	var waiting sync.WaitGroup
	for _, c := range cells {
		if c.conn == nil {
			continue
		}
		waiting.Go(func() {
			wait := map[bool]time.Duration{true: 5 * time.Second, false: patience}[c.open] // two verifications
			_ = c.conn.SetDeadline(time.Now().Add(wait))
			if _, err := io.Copy(io.Discard, c.conn); errors.Is(err, os.ErrDeadlineExceeded) != c.open {
				t.Errorf("%s, on an open connection: %v, want it to stay open: %v", c.what, err, c.open)
			}
		})
	}
	waiting.Wait()
}

// patience is less than the idle time of HTTP.
const patience = 20 * time.Second

// node serves the three ports on loopback.
type node struct {
	t                     *testing.T
	pki, retired, foreign *pkitest.PKI
	dir                   string
	store                 *identity.Store
	votes, mirrors, peers netip.AddrPort
	enrolling             atomic.Bool
	doomed                []string
	renewed               [][]tls.Certificate
	running               sync.WaitGroup
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func newNode(t *testing.T) *node {
	n := &node{t: t, pki: pkitest.New(t, "shop"), retired: pkitest.New(t, "shop"), foreign: pkitest.New(t, "shop")}
	n.dir = n.pki.Node("n1", 1)
	check(os.WriteFile(filepath.Join(n.dir, identity.FileCA), identity.EncodeCertificates(n.pki.CA.Certificate, n.retired.CA.Certificate), 0o644))
	n.store = must(identity.Open(identity.StoreOptions{Dir: n.dir, Cluster: "shop", Node: "n1", RouterID: 1}))
	log, ctx, state := slog.New(slog.DiscardHandler), t.Context(), t.TempDir()
	t.Cleanup(n.running.Wait)

	n.votes = porttest.Reserve(t)
	c := &config.Config{Name: "n1", Paths: config.Paths{State: state, PKI: n.dir}, Quorum: config.Quorum{Voters: []config.Voter{{Name: "n1", Address: n.votes}}}}
	voter := must(witness.OpenVoter(c, platform.Linux(), n.store, nil, log))
	n.running.Go(func() { voter.Run(ctx); check(voter.Close(context.Background())) })
	n.await(func() bool { return voter.Binding().Address.IsValid() })

	n.mirrors = porttest.Reserve(t)
	replicas := server.NewListener(n.store, func(_, node string) (*server.Replica, error) { return n.replica(filepath.Join(state, node)), nil }, log)
	n.running.Go(func() { replicas.Run(ctx, n.mirrors) })
	n.await(func() bool { return replicas.Binding().Address.IsValid() })

	n2 := n.listen(func(c net.Conn) { _, _ = io.Copy(c, c) }) // behind the relay
	n.peers = porttest.Reserve(t)
	links := peers.New(peers.Options{
		Cluster: "shop", Self: peers.Peer{Name: "n1", ID: 1, Address: n.peers}, Others: []peers.Peer{{Name: "n2", ID: 2, Address: n2}},
		Network: sockets.Host{}, SinceBoot: clock.SinceBoot,
		Heartbeat: time.Second, Identity: n.store, PKIHandler: http.HandlerFunc(n.store.ServeCRLs), Guests: n.enrolling.Load, Log: log,
		Gateway: func(func(netip.Addr)) (peers.Gateway, error) { return noGateway{}, nil }, Fault: func(_, _ string) {},
	})
	var up atomic.Bool
	n.running.Go(func() {
		check(links.Run(ctx, func(e medium.Event) { _, down := e.(medium.Down); up.Store(!down) }))
	})
	n.await(up.Load)
	return n
}

type noGateway struct{}

func (noGateway) Ask(bool)     {}
func (noGateway) Close() error { return nil }

func (n *node) await(done func() bool) {
	n.t.Helper()
	for end := time.Now().Add(patience); !done(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			n.t.Fatal("it does not listen")
		}
	}
}

// listen serves until the test ends.
func (n *node) listen(serve func(net.Conn)) netip.AddrPort {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	n.t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() { serve(c); c.Close() }()
		}
	}()
	return netip.MustParseAddrPort(l.Addr().String())
}

// replica makes one for each client, since a replica takes one connection at a time.
func (n *node) replica(path string) *server.Replica {
	check(errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, 9<<20)))
	check(disk.Create(path, mirror.Head{Mirror: "m", ID: "c", Geometry: must(disk.Plan(8 << 20))}, false))
	d := must(disk.Open(path))
	n.t.Cleanup(func() { d.Close() })
	return server.NewReplica(d, "boot", func(uint64) {})
}

// changeTrust shows the renewed certificates, revokes the doomed ones and removes the retired CA.
func (n *node) changeTrust() {
	for _, certs := range n.renewed {
		must(n.ask(n.requests()[2], certs)).Close()
	}
	for _, serial := range n.doomed {
		n.pki.Revoke(serial, n.dir)
	}
	check(os.WriteFile(filepath.Join(n.dir, identity.FileCA), identity.EncodeCertificates(n.pki.CA.Certificate), 0o644))
	check(n.store.Reload())
}

func certify(p *pkitest.PKI, name string, id routerid.ID, keys *ca.PrivateKeys, at time.Time) []tls.Certificate {
	leaf := must(p.CA.IssueNode(ca.Node{Name: name, RouterID: id}, keys.Public(), time.Hour, at)).TLS
	return []tls.Certificate{{Certificate: [][]byte{leaf.Raw}, PrivateKey: keys.TLS, Leaf: leaf}}
}

func issue(p *pkitest.PKI, name string, id routerid.ID) []tls.Certificate {
	return certify(p, name, id, new(must(ca.NewPrivateKeys())), time.Now())
}

// member issues the certificate of a node, or without a router ID of a witness.
func member(id routerid.ID, then func(n *node, serial string)) func(*node, string) []tls.Certificate {
	return func(n *node, name string) []tls.Certificate {
		certs := issue(n.pki, name, 9*id)
		if then != nil {
			then(n, fmt.Sprintf("%x", certs[0].Leaf.SerialNumber))
		}
		return certs
	}
}

func doom(n *node, serial string) { n.doomed = append(n.doomed, serial) }

func revoke(n *node, serial string) {
	n.pki.Revoke(serial, n.dir)
	check(n.store.Reload())
}

// expired issues one that ended yesterday. A known key was shown before with a valid certificate.
func expired(known bool) func(*node, string) []tls.Certificate {
	return func(n *node, name string) []tls.Certificate {
		keys := must(ca.NewPrivateKeys())
		if known {
			must(n.ask(n.requests()[0], certify(n.pki, name, 9, &keys, time.Now()))).Close()
		}
		return certify(n.pki, name, 9, &keys, time.Now().Add(-25*time.Hour))
	}
}

// replaced issues one from the retired CA, whose key the other CA certifies too.
func replaced(n *node, name string) []tls.Certificate {
	keys := must(ca.NewPrivateKeys())
	n.renewed = append(n.renewed, certify(n.pki, name, 9, &keys, time.Now()))
	return certify(n.retired, name, 9, &keys, time.Now().Add(-time.Minute))
}

func console(n *node, name string) []tls.Certificate {
	return []tls.Certificate{n.pki.Console(n.pki.Node(name, 9))}
}

func user(n *node, name string) []tls.Certificate {
	return []tls.Certificate{n.pki.User(name, identity.Administrator)}
}
func none(*node, string) []tls.Certificate           { return nil }
func foreign(n *node, name string) []tls.Certificate { return issue(n.foreign, name, 9) }
func retired(n *node, name string) []tls.Certificate { return issue(n.retired, name, 9) }

// request is the first message of a protocol, and reads the response.
type request struct {
	name      string
	port      netip.AddrPort
	protocol  string
	message   []byte
	response  func(*bufio.Reader) error
	enrolment bool
}

func (n *node) requests() []request {
	frame := func(b []byte) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...) }
	vote := func(k lease.Kind) []byte { return frame((&lease.Request{Kind: k}).Encode(nil)) }
	anything := func(r *bufio.Reader) error { _, err := r.ReadByte(); return err }
	hello := func(r *bufio.Reader) error { _, err := protocol.ReadHello(r); return err }
	get := []byte("GET " + identity.CRLPath + " HTTP/1.1\r\nHost: n1\r\n\r\n")
	page := func(r *bufio.Reader) error { _, err := http.ReadResponse(r, nil); return err }
	return []request{
		{"vote port, read", n.votes, votes.Protocol, vote(lease.Read), anything, false},
		{"vote port, prepare", n.votes, votes.Protocol, vote(lease.Prepare), anything, false},
		{"vote port, HTTP", n.votes, "http/1.1", get, page, false},
		{"mirror port", n.mirrors, server.Protocol, frame(must(json.Marshal(mirror.Hello{Mirror: "m", ID: "c", Epoch: 1, Number: 1}))), anything, false},
		{"peer port, records", n.peers, "srr-records/1", protocol.Hello{}.Bytes(), hello, false},
		{"peer port, relay", n.peers, "srr-relay/1", append(protocol.Hello{To: "n2"}.Bytes(), "echo"...), anything, false},
		{"peer port, HTTP", n.peers, "http/1.1", get, page, false},
		{"peer port, HTTP during an enrolment", n.peers, "http/1.1", get, page, true},
	}
}

// ask returns the connection if the request is served.
func (n *node) ask(r request, certs []tls.Certificate) (net.Conn, error) {
	n.enrolling.Store(r.enrolment)
	config := n.pki.Client()
	config.NextProtos = []string{r.protocol}
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { // of whatever CA
		return &append(certs, tls.Certificate{})[0], nil
	}
	conn := must(tls.Dial("tcp", r.port.String(), config)) // a client learns of a refusal at its first read
	n.t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(patience))
	if _, err := conn.Write(r.message); err != nil {
		return nil, err
	}
	return conn, r.response(bufio.NewReader(conn))
}

// dial connects the node to a server that shows the certificate, and never ends a connection itself.
func (n *node) dial(config *tls.Config, certs []tls.Certificate) (net.Conn, error) {
	at := n.listen(func(c net.Conn) { _, _ = io.Copy(io.Discard, tls.Server(c, &tls.Config{Certificates: certs})) })
	return transport.Dial(n.t.Context(), sockets.Host{}, []netip.AddrPort{at}, config, votes.Protocol)
}
