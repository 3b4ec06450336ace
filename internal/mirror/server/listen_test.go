package server

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/pki/pkitest"
	"srr/internal/transport"
	"srr/internal/transport/porttest"
)

// revoke gives one node the CRL. The revoked node does not learn of it.
func (n *node) revoke(name string) {
	n.c.t.Helper()
	n.c.pki.Revoke("node/"+name, filepath.Join(filepath.Dir(n.c.pki.KeyFile()), "..", n.name))
	if err := n.identity.(*identity.Store).Reload(); err != nil {
		n.c.t.Fatal(err)
	}
}

// TestRevoked: whichever end learns of a revocation closes the open connection, also of an idle mirror. The
// replica stops counting, and gets no further write.
func TestRevoked(t *testing.T) {
	for name, ends := range map[string][2]string{"the replica": {"n1", "n2"}, "the primary": {"n2", "n1"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t)
			c.useDefaultTimeouts()
			f := c.nodes["n1"].hold(1)
			defer f.Close()
			c.eventually("all replicas are connected", func() bool {
				f.mu.Lock()
				defer f.mu.Unlock()
				return f.links["n2"] != nil && f.links["n2"].current() != nil && c.good() == 3
			})
			c.nodes[ends[0]].revoke(ends[1])
			c.eventually("the replica on n2 is outdated", func() bool { r := c.known(); return !r.Of("n2").Good })
			data, got := disk.Aligned(mirror.BlockSize), disk.Aligned(mirror.BlockSize)
			copy(data, "secret")
			if err := f.WriteAt(data, 0, true); err != nil {
				t.Fatal(err)
			}
			for node, want := range map[string]bool{"n2": false, "n3": true} {
				if _, err := c.nodes[node].disk.ReadAt(got, 0); err != nil || bytes.Equal(got, data) != want {
					t.Errorf("%s has the write: %v (%v)", node, !want, err)
				}
			}
		})
	}
}

// TestOnlyNodesWithReplica: a node without a replica can neither write nor fetch, nor raise the epoch. That also holds
// while a restarted srrd has no record from the voters.
func TestOnlyNodesWithReplica(t *testing.T) {
	x := newServed(t)
	x.until("it is open", func(s *State) bool { return s.Device != "" })
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &process{log: slog.New(slog.DiscardHandler), units: map[string]*unit{"disk": x.unit}}
	go func() { _ = p.newListener(x.identity).Serve(t.Context(), l) }()
	refusal := func(id Identity, g greeting) string {
		conn, err := transport.Dial(t.Context(), sockets.Host{}, []netip.AddrPort{l.Addr().(*net.TCPAddr).AddrPort()}, id.ClientTLSByName("n1"), Protocol)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		var r reply
		_ = writeGreeting(conn, g) // the read fails too
		if err := readGreeting(conn, &r); err != nil {
			t.Fatal(err)
		}
		return r.Error
	}
	n2, n4 := x.c.nodes["n2"].identity, x.c.pki.Store("n4", 4)
	for i, w := range []DesiredMirror{x.want, {Service: "disk", Device: x.path}} {
		x.unit.apply(x.name, x.identity, &w)
		hello := greeting{Hello: mirror.Hello{Mirror: "m", ID: "n1", Epoch: 6, Number: uint64(i + 1)}}
		later := greeting{Hello: mirror.Hello{Mirror: "m", ID: "n1", Epoch: 99, Number: 1}}
		read := greeting{Fetch: &fetch{Mirror: "m", ID: "n1", Epoch: 6, Length: mirror.BlockSize}}
		for _, g := range []greeting{later, read} {
			if got := refusal(n4, g); !strings.Contains(got, "no replica of this mirror on n4") {
				t.Errorf("n4 gets %q for %+v", got, g)
			}
		}
		for _, g := range []greeting{hello, read} {
			if got := refusal(n2, g); got != "" {
				t.Errorf("n2 is refused: %s", got)
			}
		}
	}
}

// TestPortInUse: srrd learns that the process cannot bind, and that it has once the port is free.
func TestPortInUse(t *testing.T) {
	t.Parallel()
	at, c := porttest.Reserve(t), &cluster{t: t}
	other, err := net.Listen("tcp", at.String())
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	p := &process{log: slog.New(slog.DiscardHandler)}
	p.apply(&Desired{Cluster: "shop", Node: "n1", PKI: t.TempDir(), Listen: at})
	defer p.unlisten()
	srrd := NewClient(ClientOptions{Changed: func() {}})
	received := func() transport.Binding {
		p.mu.Lock()
		defer p.mu.Unlock()
		srrd.handleStatus(p.status())
		return srrd.Process().Binding
	}
	c.eventually("the fault", func() bool { return strings.Contains(received().Fault, "address already in use") })
	other.Close()
	c.eventually("the port is bound", func() bool { return received() == transport.Binding{Address: at} })
}

// TestRevocationWithoutTheFile: srrd cannot write the CRL, as on a full disk, and sends it with the desired state.
func TestRevocationWithoutTheFile(t *testing.T) {
	c, pki := &cluster{t: t}, pkitest.New(t, "shop")
	order := Desired{Cluster: "shop", Node: "n1", RouterID: 1, PKI: pki.Node("n1", 1), Listen: netip.MustParseAddrPort("127.0.0.1:0")}
	n2, _ := pki.Store("n2", 2).Certificates()
	p := &process{log: slog.New(slog.DiscardHandler)}
	p.apply(&order)
	defer p.unlisten()
	refused := func() bool {
		_, ok := p.identity.Node(tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{n2}})
		return !ok
	}
	elsewhere := t.TempDir()
	pki.Revoke("node/n2", elsewhere)
	if refused() {
		t.Fatal("n2 is refused from the start")
	}
	srrd := NewClient(ClientOptions{})
	srrd.SetCRLs(identity.EncodeCRLs(identity.StoredCRLs(elsewhere)))
	srrd.Set(order)
	p.apply(&srrd.desired)
	c.eventually("n2 is refused", refused)
}
