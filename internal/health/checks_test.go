package health

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/base/sockets"
	"srr/internal/service"
)

// expectCheck runs a check and compares the result. A check that is expected to time out gets a short timeout.
func expectCheck(t *testing.T, c Check, health service.Health, text string) {
	t.Helper()
	limit := time.Minute
	if text == "no answer in time" {
		limit = 300 * time.Millisecond
	}
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	if r := c.Check(ctx); r.Health != health || !strings.Contains(r.Text, text) {
		t.Errorf("%v %q, want %v %q", r.Health, r.Text, health, text)
	}
}

// closed is an address that refuses connections: its port is not an ephemeral one.
const closed = "127.0.0.1:1"

func TestTCP(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	expectCheck(t, &TCP{Network: sockets.Host{}, Target: l.Addr().String()}, service.Up, "connected")
	expectCheck(t, &TCP{Network: sockets.Host{}, Target: closed}, service.Down, "refused")
	expectCheck(t, &TCP{Network: sockets.Host{}, Target: "no port"}, service.Down, "missing port")
}

// TestNewAddress: a failing address makes the service down only if it has answered before.
func TestNewAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	heard := new(AddressHistory)
	expectCheck(t, &NewAddress{&TCP{Network: sockets.Host{}, Target: closed}, heard}, service.Up, "new address: ")
	if heard.Failures() != 1 || heard.Answered() {
		t.Error("nobody is told that it does not answer")
	}
	expectCheck(t, &NewAddress{&TCP{Network: sockets.Host{}, Target: l.Addr().String()}, heard}, service.Up, "connected")
	l.Close()
	expectCheck(t, &NewAddress{&TCP{Network: sockets.Host{}, Target: l.Addr().String()}, heard}, service.Down, "refused")
	if !heard.Answered() {
		t.Error("it is a new address for ever")
	}
}

func TestErrors(t *testing.T) {
	live := t.Context()
	late, cancel := context.WithTimeout(live, 0)
	defer cancel()
	gone, cancel := context.WithCancel(live)
	cancel()
	for _, c := range []struct {
		ctx  context.Context
		err  error
		want service.Health
	}{
		{live, syscall.ECONNREFUSED, service.Down},
		{live, syscall.ECONNRESET, service.Down},
		{live, syscall.ETIMEDOUT, service.Down},
		{live, syscall.EHOSTUNREACH, service.Down},
		{live, syscall.EMFILE, service.Unknown},
		{live, syscall.EADDRNOTAVAIL, service.Unknown},
		{live, syscall.EAGAIN, service.Unknown},
		{live, syscall.ENETUNREACH, service.Unknown},
		{live, &net.DNSError{Err: "no such host"}, service.Unknown},
		{late, errors.New("i/o timeout"), service.Down},
		{gone, errors.New("closed"), service.Unknown},
	} {
		if r := FromError(c.ctx, fmt.Errorf("dial: %w", c.err)); r.Health != c.want {
			t.Errorf("%v: %+v, want %v", c.err, r, c.want)
		}
	}
}

func site() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { fmt.Fprintf(w, "hello %s", r.Host) })
	mux.HandleFunc("/bad", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) })
	mux.HandleFunc("/moved", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "http://elsewhere.example/bad", http.StatusFound)
	})
	mux.HandleFunc("/hang", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	mux.HandleFunc("/endless", func(w http.ResponseWriter, r *http.Request) {
		for r.Context().Err() == nil {
			fmt.Fprint(w, strings.Repeat("x", 4096))
		}
	})
	return mux
}

func TestHTTP(t *testing.T) {
	server := httptest.NewServer(site())
	defer server.Close()
	hello := regexp.MustCompile(`^hello shop\.example$`)
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL}, service.Up, "200")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL, Host: "shop.example", Body: hello}, service.Up, "body matches")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL, Body: hello}, service.Down, "does not match")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL + "/bad"}, service.Down, "503")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL + "/bad", Status: []StatusRange{{503, 503}}}, service.Up, "503")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL, Status: []StatusRange{{503, 503}}}, service.Down, "200")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL + "/moved"}, service.Up, "302")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL + "/moved", Follow: true}, service.Down, "503")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL + "/hang"}, service.Down, "no answer in time")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL + "/endless", Body: regexp.MustCompile("y")}, service.Down, "does not match")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: "http://" + closed}, service.Down, "refused")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: "gopher://x"}, service.Down, "unsupported")
}

func TestHTTPS(t *testing.T) {
	server := httptest.NewTLSServer(site())
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL}, service.Down, "certificate")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL, Insecure: true}, service.Up, "200")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL, Roots: roots}, service.Up, "200")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL, Roots: roots, Host: "example.com"}, service.Up, "200") // in its certificate
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: server.URL, Roots: roots, Host: "other.test"}, service.Down, "other.test")
}

// TestRedirectToHTTPS: a redirect from http to https changes the port. The certificate must have the name in the
// location; the connection goes to the checked address.
func TestRedirectToHTTPS(t *testing.T) {
	secure := httptest.NewTLSServer(site())
	defer secure.Close()
	_, port, _ := net.SplitHostPort(secure.Listener.Addr().String())
	to := "https://example.com:" + port
	plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, to+r.URL.Path, http.StatusMovedPermanently)
	}))
	defer plain.Close()
	roots := x509.NewCertPool()
	roots.AddCert(secure.Certificate())
	hello := regexp.MustCompile("^hello example.com:" + port + "$")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: plain.URL, Roots: roots, Follow: true, Body: hello}, service.Up, "body matches")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: plain.URL, Roots: roots, Follow: true, Host: "shop.test", Body: hello}, service.Up, "body matches")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: plain.URL + "/bad", Roots: roots, Follow: true}, service.Down, "503")
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: plain.URL, Follow: true}, service.Down, "certificate")
	to = "https://other.test:" + port
	expectCheck(t, &HTTP{Network: sockets.Host{}, URL: plain.URL, Roots: roots, Follow: true}, service.Down, "other.test")
}

// TestPortOfARedirect covers the ports that the test above cannot listen on.
func TestPortOfARedirect(t *testing.T) {
	for _, c := range []struct{ first, to, want string }{
		{"http://10.1.0.1", "http://10.1.0.1/", "80"},
		{"http://10.1.0.1:80", "https://shop.example/", "443"},
		{"https://10.1.0.1:443", "http://shop.example/", "80"},
		{"http://10.1.0.1:8080", "https://shop.example:8443/", "8443"},
		{"http://10.1.0.1:8080", "http://shop.example/login", "8080"}, // the name is that of a proxy
	} {
		first, _ := url.Parse(c.first)
		to, _ := url.Parse(c.to)
		if port := (&pinnedTransport{first: first}).port(to); port != c.want {
			t.Errorf("%s leads to %s: port %s, want %s", c.first, c.to, port, c.want)
		}
	}
}

func TestICMP(t *testing.T) {
	for _, a := range []string{"127.0.0.1", "::1"} {
		c := &ICMP{Target: netip.MustParseAddr(a)}
		if conn, err := openEchoSocket(c.Target.Is6()); err != nil {
			t.Logf("this user may not send %s echo requests: %v", a, err)
			expectCheck(t, c, service.Unknown, "could not check")
		} else {
			conn.Close()
			expectCheck(t, c, service.Up, "echo from "+a)
		}
	}
}

// TestEchoSocketsAreKept: one socket serves successive checks, and receives no replies meant for other sockets.
func TestEchoSocketsAreKept(t *testing.T) {
	for _, a := range []string{"127.0.0.1", "::1"} {
		var sockets EchoSockets
		c := &ICMP{Target: netip.MustParseAddr(a), Sockets: &sockets}
		if r := c.Check(t.Context()); r.Health == service.Unknown {
			t.Logf("%s: %s", a, r.Text)
			continue
		}
		first := sockets.idle[0]
		expectCheck(t, c, service.Up, "echo from "+a)
		expectCheck(t, &ICMP{Target: c.Target}, service.Up, "echo from "+a)
		if len(sockets.idle) != 1 || sockets.idle[0] != first {
			t.Fatalf("%s: %d sockets are kept", a, len(sockets.idle))
		}
		_ = first.SetDeadline(time.Now().Add(20 * time.Millisecond))
		if n, _, err := first.ReadFrom(make([]byte, echoRoom)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: %d bytes wait in it: %v", a, n, err)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		c.Check(ended)
		if len(sockets.idle) > 0 {
			t.Errorf("%s: that of a check which was ended is kept", a)
		}
		sockets.Close()
		expectCheck(t, c, service.Up, "echo from "+a)
		if len(sockets.idle) > 0 {
			t.Errorf("%s: one is kept after Close", a)
		}
	}
}

func TestAll(t *testing.T) {
	fixed := func(h service.Health) Check { return &constant{h} }
	for _, c := range []struct {
		in   []Check
		want service.Health
	}{
		{nil, service.Unknown},
		{[]Check{fixed(service.Up), fixed(service.Up)}, service.Up},
		{[]Check{fixed(service.Up), fixed(service.Unknown)}, service.Unknown},
		{[]Check{fixed(service.Unknown), fixed(service.Down), fixed(service.Up)}, service.Down},
	} {
		expectCheck(t, &All{Checks: c.in}, c.want, "")
	}
}

type constant struct{ health service.Health }

func (c *constant) Check(context.Context) Result { return Result{Health: c.health} }

type caller func(ctx context.Context, req agent.Request) service.Result

func (f caller) Call(ctx context.Context, req agent.Request) service.Result { return f(ctx, req) }

func TestPrimitive(t *testing.T) {
	for _, c := range []struct {
		res  service.Result
		want service.Health
	}{
		{service.Result{Text: "fine"}, service.Up},
		{service.Result{Outcome: service.Failure, Code: 2, Text: "bad"}, service.Down},
		{service.Result{Outcome: service.TimedOut}, service.Down},
		{service.Result{Outcome: service.CannotRun, Text: "fork: no memory"}, service.Unknown},
		{service.Result{Outcome: service.NotFinished}, service.Unknown},
	} {
		expectCheck(t, &Primitive{
			Request: func() agent.Request { return agent.Request{Service: "web"} },
			Caller: caller(func(_ context.Context, req agent.Request) service.Result {
				if req.Primitive != service.Check || req.Service != "web" {
					t.Errorf("%+v", req)
				}
				return c.res
			}),
		}, c.want, c.res.Text)
	}
	// A check that could not start before its timeout says nothing about the service.
	for outcome, want := range map[service.Outcome]service.Health{service.TimedOut: service.Down, service.CannotRun: service.Unknown} {
		expectCheck(t, &Primitive{
			Request: func() agent.Request { return agent.Request{} },
			Caller: caller(func(ctx context.Context, req agent.Request) service.Result {
				select {
				case <-time.After(req.Timeout):
				case <-ctx.Done():
					t.Error("the check was cancelled at its time-out")
				}
				return service.Result{Outcome: outcome, Text: "no answer in time: its disk may hang"}
			}),
		}, want, "no answer in time")
	}
}
