package apitest

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"srr/internal/api/apiserver"
)

// Serve serves b on a real unix socket until the test ends, and returns the
// server and the socket's path.
func Serve(t testing.TB, b apiserver.Backend, i apiserver.Inspector) (*apiserver.Server, string) {
	t.Helper()
	base, err := os.MkdirTemp("", "srr") // t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(base, "run", "srrd.sock")
	l, err := apiserver.Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	s := apiserver.New(b, i, slog.New(slog.DiscardHandler))
	if sim, ok := b.(apiserver.Simulator); ok {
		s.SetSimulator(sim)
	}
	if m, ok := b.(apiserver.Meter); ok {
		s.SetMeter(m)
	}
	if h, ok := b.(apiserver.Host); ok {
		s.SetHost(h)
	}
	if c, ok := b.(apiserver.QuorumAdmin); ok {
		s.SetQuorumAdmin(c)
	}
	if a, ok := b.(apiserver.SharedAdmin); ok {
		s.SetShared(a)
	}
	if r, ok := b.(apiserver.Relay); ok {
		s.SetRelay(r)
	}
	t.Cleanup(func() { // runs after the server has stopped
		if err := os.RemoveAll(base); err != nil {
			t.Error(err)
		}
	})
	Until(t, func(ctx context.Context) error { return s.Serve(ctx, l) })
	return s, path
}

// Until runs a server until the test ends, and fails the test if it returns an error.
func Until(t testing.TB, serve func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- serve(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
