package demo

import (
	"context"
	"net"
	"net/http"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/console"
	"srr/internal/console/backend"
)

var errNoAnswer = &api.Error{Kind: api.KindUnreachable, Text: "the simulated server does not answer"}

// handler answers a server's console, as package console/backend does in srrd.
func (m *member) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", m.api.Handler())
	mux.HandleFunc("/v1/console/", func(w http.ResponseWriter, r *http.Request) { m.api.Respond(w, r, nil, console.NotSimulated) })
	mux.HandleFunc("/v1/console/on/{node}/{path...}", m.forward)
	mux.HandleFunc("POST /v1/console/survey", m.survey)
	// The other server records a forwarded command.
	mux.HandleFunc("POST /v1/console/carried", func(w http.ResponseWriter, r *http.Request) { m.api.Respond(w, r, struct{}{}, nil) })
	visitor := backend.CallerOf(console.Visitor, client)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mux.ServeHTTP(w, r.WithContext(apiserver.WithCaller(r.Context(), visitor)))
	})
}

// maxSurvey bounds the body of a request for the map.
const maxSurvey = 64 << 10

func (m *member) survey(w http.ResponseWriter, r *http.Request) {
	var q backend.Ways
	var s api.Survey
	err := apiserver.ReadJSON(maxSurvey, w, r, &q)
	if err == nil {
		s, err = m.cluster.survey(m, q)
	}
	m.api.Respond(w, r, s, err)
}

// forward passes a request to another server, if the simulated network has a path to it.
func (m *member) forward(w http.ResponseWriter, r *http.Request) {
	to := m.cluster.member(r.PathValue("node"))
	if to == nil || !m.reaches(to) {
		m.api.Respond(w, r, nil, errNoAnswer)
		return
	}
	out := r.Clone(r.Context())
	out.URL.Path, out.URL.RawPath = "/"+api.Version+"/"+r.PathValue("path"), ""
	to.api.Handler().ServeHTTP(w, out)
}

func (m *member) reaches(o *member) bool {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	return o.awake() && (m == o || m.host.Router.Joined(o.host.Router))
}

// inMemory serves a handler until ctx ends, and returns a transport whose requests all go there, whatever their URL.
func inMemory(ctx context.Context, h http.Handler) http.RoundTripper {
	ctx, cancel := context.WithCancel(ctx)
	l := &pipes{conns: make(chan net.Conn), closed: ctx.Done(), close: cancel}
	srv := &http.Server{Handler: h}
	context.AfterFunc(ctx, func() { srv.Close() })
	go func() { _ = srv.Serve(l) }() // fails only when it is closed
	return &http.Transport{DialContext: l.dial}
}

// pipes is a listener without a socket.
type pipes struct {
	conns  chan net.Conn
	closed <-chan struct{}
	close  func()
}

func (l *pipes) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case l.conns <- far:
		return near, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Accept implements net.Listener.
func (l *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *pipes) Close() error {
	l.close()
	return nil
}

// Addr implements net.Listener.
func (l *pipes) Addr() net.Addr { return &net.UnixAddr{Net: "pipe"} }
