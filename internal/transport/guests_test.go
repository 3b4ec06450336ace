package transport

import (
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"testing"

	"srr/internal/base/sockets"
	"srr/internal/pki/pkitest"
)

func (h *handshakeLimiter) count() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.pending)
}

// TestGuestsHaveTheirOwnLimit: idle guests are bounded, and use none of the slots for handshakes.
func TestGuestsHaveTheirOwnLimit(t *testing.T) {
	s := NewServer("peers", sockets.Host{}, pkitest.New(t, "main").Store("n1", 1), slog.New(slog.DiscardHandler))
	s.Guests = func() bool { return true }
	s.HandleHTTP(Guest, http.NotFoundHandler())
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = s.Serve(t.Context(), l) }()
	for range maxPending + 2 {
		guest := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
		defer guest.CloseIdleConnections()
		resp, err := guest.Head("https://" + l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
	}
	if handshakes, guests := s.limiter.count(), s.guests.count(); handshakes != 0 || guests != maxPending {
		t.Errorf("%d handshakes, %d guests", handshakes, guests)
	}
}
