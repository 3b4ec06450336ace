package demo

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"srr/internal/api/apiserver"
	"srr/internal/base/clock"
	"srr/internal/console"
	"srr/internal/console/backend"
)

const (
	loopback       = "127.0.0.1"
	readTimeout    = 10 * time.Second
	idleTimeout    = time.Minute
	maxHeaderBytes = 64 << 10 // Browsers send the cookies of all programs on localhost.
)

// Run serves the demo on a port of the loopback address until ctx ends. Port 0 selects a free one. It prints the URL to out.
func Run(ctx context.Context, port uint16, out io.Writer, log *slog.Logger) error {
	l, err := console.Listen(ctx, netip.AddrPortFrom(netip.MustParseAddr(loopback), port).String())
	if err != nil {
		return fmt.Errorf("%w; choose another port with --port", err)
	}
	defer l.Close()
	c, err := newCluster(time.Now())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	srv := &http.Server{Handler: c.consoles(ctx, log), ReadTimeout: readTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes}
	served := make(chan error, 1)
	go func() {
		defer cancel()
		served <- apiserver.ServeUntil(ctx, srv, "the demo", func() error { return srv.Serve(l) })
	}()
	fmt.Fprintf(out, "The console of a simulated cluster is at http://%s/\nIt changes nothing on this computer. Press Ctrl-C to end it.\n", l.Addr())
	for range clock.Every(ctx, tick) {
		if err := c.advance(time.Now()); err != nil {
			return err
		}
	}
	return <-served
}

// consoles starts a console for each server, and returns the handler of the one that is shown. It must be called before
// the cluster is shared.
func (c *cluster) consoles(ctx context.Context, log *slog.Logger) http.Handler {
	settings := backend.Settings{Secret: []byte(rand.Text())}
	handlers := map[*member]http.Handler{}
	for _, m := range c.members {
		s := console.New(console.Options{Srrd: inMemory(ctx, m.handler()), Snapshot: m.Snapshot, Settings: settings, Log: log})
		if survey, err := c.survey(m, backend.Ways{}); err == nil {
			s.LayOutMap(&survey)
		}
		m.changed, handlers[m] = s.Changed, s.Simulate(ctx, c)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isLocal(r.Host) {
			http.Error(w, "this simulation answers only to the names "+loopback+" and localhost", http.StatusMisdirectedRequest)
			return
		}
		m, showing := c.console()
		if r.URL.Path == "/live" { // The page reconnects, and gets the next console.
			ctx, end := context.WithCancel(r.Context())
			defer end()
			defer context.AfterFunc(showing, end)()
			r = r.WithContext(ctx)
		}
		handlers[m].ServeHTTP(w, r)
	})
}

// isLocal reports whether the Host header names this computer. Any other name may belong to a site that has pointed it
// here (DNS rebinding), to pass for the same origin. The port is not checked, since it may be forwarded.
func isLocal(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	return name == loopback || name == "localhost"
}
