package console

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/apitest"
)

// ending is a srrd that calls a function before it answers a command.
type ending struct {
	*apitest.Fake
	first func()
}

// Do implements apiserver.Backend.
func (e ending) Do(ctx context.Context, c api.Command) (api.Reply, error) {
	e.first()
	return e.Fake.Do(ctx, c)
}

// TestCommandThatEndsTheConsoleIsAnswered: `detach` stops srrd and its console, which may get the shutdown before the
// response. A stream ends at once.
func TestCommandThatEndsTheConsoleIsAnswered(t *testing.T) {
	s := newSite(t)
	ctx, end := context.WithCancel(t.Context())
	defer end()
	streamEnded := make(chan struct{})
	o := s.back
	o.API = apiserver.New(ending{s.fake, func() { end(); <-streamEnded }}, s.fake, slog.New(slog.DiscardHandler))
	l, err := Listen(ctx, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- before(t, o, s.ca).Serve(ctx, l) }()
	url, c := "https://"+l.Addr().String(), s.as("operator")

	stream, err := c.Get(url + "/v1/watch")
	if err != nil || stream.StatusCode != http.StatusOK {
		t.Fatal(stream, err)
	}
	defer stream.Body.Close()
	go func() {
		defer close(streamEnded)
		_, _ = io.Copy(io.Discard, stream.Body)
	}()
	r, err := http.NewRequest(http.MethodPost, url+"/v1/commands", strings.NewReader(`{"verb": "detach"}`))
	if err != nil {
		t.Fatal(err)
	}
	r.Header = http.Header{"Content-Type": {"application/json"}, "Srr-Request": {"1"}}
	resp, err := c.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if body, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != http.StatusOK {
		t.Errorf("the answer: %s %s %v", resp.Status, body, err)
	}
	if err := <-served; err != nil {
		t.Error(err)
	}
}
