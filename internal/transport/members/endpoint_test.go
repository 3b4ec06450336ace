package members

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"srr/internal/base/sockets"
	"srr/internal/base/tlsalert"
	"srr/internal/identity"
	"srr/internal/pki/pkitest"
	"srr/internal/sharedconfig/history"
)

// serve starts a server with the certificate of a member.
func serve(t *testing.T, member *identity.Store) netip.AddrPort {
	server := httptest.NewUnstartedServer(http.HandlerFunc(member.ServeCRLs))
	server.TLS = member.ServerTLS()
	server.StartTLS()
	t.Cleanup(server.Close)
	return netip.MustParseAddrPort(server.Listener.Addr().String())
}

func fetchCRLs(t *testing.T, own *identity.Store, e Endpoint) error {
	response, err := e.Request(t.Context(), sockets.Host{}, e.TLS(own), http.MethodGet, identity.CRLPath, nil)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func TestRequestUsesFurtherAddresses(t *testing.T) {
	p := pkitest.New(t, "main")
	n1, n2 := p.Store("n1", 1), p.Store("n2", 2)
	working := serve(t, n1)
	lost := netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), working.Port())
	if err := fetchCRLs(t, n2, Endpoint{Member: "n1", Addresses: []netip.AddrPort{lost, working}}); err != nil {
		t.Error(err)
	}
	if err := fetchCRLs(t, n2, Endpoint{Member: "n3", Addresses: []netip.AddrPort{lost, working}}); err == nil {
		t.Error("another member is accepted at a further address")
	}
}

// TestRequestReportsRefusal: a rejected node gets the TLS alert as its error, whenever that arrives, rather than a closed
// connection.
func TestRequestReportsRefusal(t *testing.T) {
	p := pkitest.New(t, "main")
	dir, n2 := p.Node("n1", 1), p.Store("n2", 2)
	p.Revoke("node/n2", dir)
	n1, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	e := Endpoint{RouterID: 1, Addresses: []netip.AddrPort{serve(t, n1)}}
	for range 20 {
		if err := fetchCRLs(t, n2, e); !errors.As(err, new(*tlsalert.Refused)) {
			t.Fatalf("%v", err)
		}
	}
}

// TestOfServers: witnesses and vacancies are omitted, and both ports have all links.
func TestOfServers(t *testing.T) {
	at, key := netip.MustParseAddrPort, []byte("key")
	d := OfServers(&history.Trust{Members: []history.Member{
		{Name: "n1", RouterID: 1, Peer: at("192.0.2.1:1"), Vote: at("192.0.2.1:2"), Links: []netip.Addr{netip.MustParseAddr("198.51.100.1")}, TLSKey: key},
		{Name: "n2", RouterID: 2, Peer: at("192.0.2.2:1"), Vote: at("192.0.2.2:2")},
		{Name: "pi", Vote: at("192.0.2.9:2"), TLSKey: key},
	}})
	if len(d) != 2 {
		t.Fatalf("%+v", d)
	}
	for port, want := range map[Port]string{PeerPort: "[192.0.2.1:1 198.51.100.1:1]", VotePort: "[192.0.2.1:2 198.51.100.1:2]"} {
		if got := fmt.Sprint(d.On(port)[0].Addresses); got != want {
			t.Errorf("port %d: %s, want %s", port, got, want)
		}
	}
}
