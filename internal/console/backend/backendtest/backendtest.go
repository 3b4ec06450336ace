// Package backendtest connects a console to srrd's side of it, in one process.
package backendtest

import (
	"context"
	"net"
	"net/http"
	"testing"

	"srr/internal/console/backend"
)

// Connect serves a console until the test ends, and returns the console's transport.
func Connect(t testing.TB, s *backend.Server) http.RoundTripper {
	t.Helper()
	here, there := net.Pipe()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = s.Serve(ctx, here) // it ends with the connection
	}()
	t.Cleanup(func() {
		there.Close()
		cancel()
		<-ended
	})
	asks, err := backend.Connect(ctx, there)
	if err != nil {
		t.Fatal(err)
	}
	return asks
}
