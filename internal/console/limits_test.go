package console

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"srr/internal/api/apiserver"
	"srr/internal/console/backend"
)

// TestOneHostLocksOutNobodyElse: a host that opens too many idle connections affects only itself.
func TestOneHostLocksOutNobodyElse(t *testing.T) {
	s := newSite(t)
	address := strings.TrimPrefix(s.url, "https://")
	for range 3 * maxConnectionsPerClient {
		c, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 66)}}).DialContext(t.Context(), "tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	began := time.Now()
	if got := s.get(s.as("viewer"), "/"); got.status != http.StatusOK {
		t.Errorf("somebody else gets %d", got.status)
	}
	t.Logf("somebody else was answered within %s", time.Since(began))
}

// TestDoorCounts: a closed connection frees its slot, and a /64 counts as one client.
func TestDoorCounts(t *testing.T) {
	d := newConnLimit(nil)
	for range maxConnectionsPerClient {
		if !d.enter(backend.Origin("[2001:db8::1]:9").String()) {
			t.Fatal("refused too early")
		}
	}
	if d.enter(backend.Origin("[2001:db8::2]:9").String()) {
		t.Error("a neighbor in the same /64 counts as another")
	}
	if !d.enter(backend.Origin("[2001:db8:0:1::1]:9").String()) || !d.enter(backend.Origin("10.0.0.1:9").String()) || backend.Origin("[::ffff:10.0.0.1]:9").String() != backend.Origin("10.0.0.1:9").String() {
		t.Error("others are refused")
	}
	d.leave(backend.Origin("[2001:db8::1]:9").String())
	if !d.enter(backend.Origin("[2001:db8::2]:9").String()) {
		t.Error("a place that was left is not free")
	}
	for i := range maxConnections {
		d.enter(backend.Origin(fmt.Sprintf("10.1.%d.%d:1", i>>8, i&255)).String())
	}
	if d.all != maxConnections+maxConnections/4 {
		t.Errorf("%d connections", d.all)
	}
}

// hold opens n requests without reading the responses, and returns how many were admitted.
func (s *site) hold(c *http.Client, path string, n int) (in int) {
	s.Helper()
	ctx, cancel := context.WithCancel(s.Context())
	s.Cleanup(cancel)
	c.Timeout = 0
	for range n {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+path, nil)
		if err != nil {
			s.Fatal(err)
		}
		resp, err := c.Do(r)
		if err != nil {
			s.Fatal(err)
		}
		if resp.StatusCode == http.StatusOK {
			in++
		}
	}
	return in
}

// TestWhoWatchesStopsNobodyWhoActs: a viewer who opens all possible streams leaves some to other viewers, and all to
// operators, whose commands need none.
func TestWhoWatchesStopsNobodyWhoActs(t *testing.T) {
	n1, n2 := pair(t)
	n1.server.watchers = apiserver.NewLimiter(8)
	if in := n1.hold(n1.as("viewer"), "/v1/watch", 12); in != 7 {
		t.Errorf("one viewer has %d streams", in)
	}
	operator := n1.as("operator")
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, n1.url+"/v1/on/n2/commands", strings.NewReader(`{"verb":"undrain"}`))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(apiHeader, "1")
	if got := n1.ask(operator, r); got.status != http.StatusOK || len(n2.fake.Commands()) != 1 {
		t.Errorf("an operator's command: %d %s", got.status, got.body)
	}
	if in := n1.hold(n1.as("operator"), "/v1/watch", 1); in != 1 {
		t.Error("an operator cannot watch")
	}
}

// raw opens a TLS connection that speaks HTTP/1.1 by hand.
func (s *site) raw(role string) *tls.Conn {
	s.Helper()
	config := &tls.Config{RootCAs: s.ca.pool(), NextProtos: []string{"http/1.1"}, Certificates: []tls.Certificate{s.ca.issue(s.T, "anna", role)}}
	c, err := (&tls.Dialer{Config: config}).DialContext(s.Context(), "tcp", strings.TrimPrefix(s.url, "https://"))
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { c.Close() })
	return c.(*tls.Conn)
}

// TestTooMuch is refused before it is read: bodies, headers.
func TestTooMuch(t *testing.T) {
	s := newSite(t)
	for name, request := range map[string]string{
		"body of a form":    "POST /act HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 1073741824\r\n\r\ntoken=" + strings.Repeat("x", maxBodyBytes+4096),
		"body of a command": "POST /v1/commands HTTP/1.1\r\nHost: x\r\nSrr-Request: 1\r\nContent-Type: application/json\r\nContent-Length: 1073741824\r\n\r\n{\"verb\":\"" + strings.Repeat("x", maxBodyBytes+4096),
		"headers":           "GET / HTTP/1.1\r\nHost: x\r\nX-A: " + strings.Repeat("x", 2*maxHeaderBytes) + "\r\n\r\n",
	} {
		c := s.raw("operator")
		go func() { _, _ = c.Write([]byte(request)) }() // it may be cut off
		_ = c.SetReadDeadline(time.Now().Add(30 * time.Second))
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if resp.StatusCode < 400 || resp.StatusCode >= 500 || !resp.Close {
			t.Errorf("%s: %s, connection kept: %v", name, resp.Status, !resp.Close)
		}
	}
}

// TestOnlyTLS13.
func TestOnlyTLS13(t *testing.T) {
	s := newSite(t)
	config := &tls.Config{RootCAs: s.ca.pool(), MaxVersion: tls.VersionTLS12}
	if c, err := tls.Dial("tcp", strings.TrimPrefix(s.url, "https://"), config); err == nil {
		c.Close()
		t.Error("TLS 1.2 was taken")
	}
}

// TestRevokedInTheMiddle: a user whose certificate was revoked is refused on a
// connection that is open already.
func TestRevokedInTheMiddle(t *testing.T) {
	s := newSite(t)
	c := s.as("viewer")
	if got := s.get(c, "/"); got.status != http.StatusOK {
		t.Fatal(got.status)
	}
	s.ca.mu.Lock()
	s.ca.revoked["anna"] = true
	s.ca.mu.Unlock()
	if got := s.get(c, "/"); got.status != http.StatusUnauthorized {
		t.Errorf("a revoked certificate: %d", got.status)
	}
}

// TestSlowStrangersTakeNoPlace: a slow sender does not keep a node from enrolling.
func TestSlowStrangersTakeNoPlace(t *testing.T) {
	s := newSite(t)
	o := s.back
	o.Enrol = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) })
	s.begin(o)
	for range maxSlowRequests {
		if _, err := io.WriteString(s.raw("viewer"), "POST /api/v1/enrol HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n{"); err != nil {
			t.Fatal(err)
		}
	}
	for range 20 {
		if got := s.send(s.as(""), "POST", "/api/v1/enrol", url.Values{"a": {"b"}}); got.status != http.StatusOK || got.body != "a=b" {
			t.Fatalf("a node that enrols: %d %s", got.status, got.body)
		}
	}
	if got := s.send(s.as(""), "POST", "/api/v1/enrol", url.Values{"a": {strings.Repeat("b", maxOpenBody)}}); got.status != http.StatusBadRequest {
		t.Errorf("too much: %d", got.status)
	}
}

// TestFullSharesLeaveRoom: a few clients at their limits do not lock out the others.
func TestFullSharesLeaveRoom(t *testing.T) {
	s := New(Options{})
	for what, places := range map[string]*quota{"connection": newConnLimit(nil).quota, "request": s.requests, "request without a certificate": s.anonymous} {
		for client := range 12 {
			for range places.maxPerClient {
				places.enter(fmt.Sprint(client))
			}
		}
		if !places.enter("operator") {
			t.Errorf("no %s is left", what)
		}
	}
}
