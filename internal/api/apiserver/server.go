package apiserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"srr/internal/api"
)

// Limits of the server: against clients that send too much, too slowly or too often.
const (
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 10 * time.Second
	responseTimeout   = 60 * time.Second // of one answer that is not a stream
	idleTimeout       = 60 * time.Second
	maxHeaderBytes    = 16 << 10
	maxBodyBytes      = 64 << 10
	maxInspections    = 4 // of Inspector at once, for each rank
	maxJournalReads   = 16
	maxDrafts         = 8 // of services, looked at or saved at once
	closeTimeout      = 2 * time.Second
)

// Server serves a Backend and an Inspector.
type Server struct {
	// Audit, unless nil, is told of each change that somebody asked for, also of
	// those that were refused. It must not block. Set it before Serve.
	Audit func(AuditEntry)

	backend     Backend
	inspector   Inspector
	log         *slog.Logger
	watch       *watch
	inspections *Limiter
	journalReads    *Limiter // of the journal
	encoded     atomic.Pointer[frame]
	simulator   Simulator // nil: none
	simulating  chan struct{}
	sessions        SessionStore // nil: nobody logs in here
	editor      Editor       // nil: services are not changed here
	drafts      *Limiter
	meter       Meter // nil: nothing is known
	host        Host  // nil: nothing is known
	quorumAdmin     QuorumAdmin
}

// New makes a server. Serve must run for Handler's watch to send changes.
func New(b Backend, i Inspector, log *slog.Logger) *Server {
	return &Server{
		backend: b, inspector: i, log: log,
		watch:       newWatch(b.Snapshot),
		inspections: NewLimiter(maxInspections),
		journalReads:    NewLimiter(maxJournalReads),
		simulating:  make(chan struct{}, 1),
		drafts:      NewLimiter(maxDrafts),
	}
}

// Changed tells the watchers that there is a new snapshot. It never blocks and
// may be called as often as one likes: changes are sent together.
func (s *Server) Changed() { s.watch.changed() }

// Run sends changes to the watchers until ctx ends. Serve does it, too.
func (s *Server) Run(ctx context.Context) { s.watch.run(ctx) }

// Serve answers on a listener made by Listen until ctx ends, then closes it.
// It returns nil after ctx ended.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go s.Run(ctx)
	srv := &http.Server{
		Handler:           s.Handler(),
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      responseTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ConnContext:       withPeer,
		ErrorLog:          slog.NewLogLogger(s.log.Handler(), slog.LevelWarn),
	}
	return ServeUntil(ctx, srv, "the API", func() error { return srv.Serve(newGuard(l, s.log)) })
}

// ServeUntil serves until ctx ends or serve fails. The contexts of GET requests, which may be
// streams, end then. The others have two seconds: one of them may be the command that has ended
// the server. It returns nil after ctx ended; an error names what was to be served.
func ServeUntil(ctx context.Context, srv *http.Server, what string, serve func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	base, endAll := context.WithCancel(context.WithoutCancel(ctx))
	defer endAll()
	srv.BaseContext = func(net.Listener) context.Context { return base }
	srv.Handler = readsEndWith(ctx, srv.Handler)
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		<-ctx.Done()
		bound, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		if srv.Shutdown(bound) != nil {
			srv.Close()
		}
	}()
	err := serve()
	cancel()
	<-closed
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve %s: %w", what, err)
}

// readsEndWith ends the context of a GET request when ctx ends.
func readsEndWith(ctx context.Context, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			read, end := context.WithCancel(r.Context())
			defer end()
			defer context.AfterFunc(ctx, end)()
			r = r.WithContext(read)
		}
		next.ServeHTTP(w, r)
	})
}

// Route is one path of the API.
type Route struct {
	Pattern string // method and path, as http.ServeMux takes it
	Handle  http.HandlerFunc
}

// Routes are all paths. Whoever serves them must have authenticated the caller,
// named it by WithCaller, and have asked whether it may do that.
func (s *Server) Routes() []Route {
	return []Route{
		{"GET /v1/snapshot", s.snapshot},
		{"GET /v1/watch", s.watchSnapshots},
		{"GET /v1/events", s.events},
		{"GET /v1/past", s.inspect(s.past)},
		{"GET /v1/availability", s.served},
		{"GET /v1/about", s.inspect(s.about)},
		{"GET /v1/checks", s.inspect(s.checks)},
		{"GET /v1/explain", s.explain},
		{"POST /v1/commands", s.command},
		{"GET /v1/lsdb", s.inspect(s.lsdb)},
		{"GET /v1/doctor", s.inspect(s.doctor)},
		{"GET /v1/outputs", s.inspect(s.outputs)},
		{"GET /v1/status", s.inspect(s.status)},
		{"POST /v1/what-if", s.whatIf},
		{"GET /v1/survives", s.survives},
		{"GET /v1/quorum", s.quorum},
		{"POST /v1/quorum", s.changeVoters},
		{"POST /v1/mirrors", s.changeMirror},
		{"GET /v1/logins", s.logins},
		{"POST /v1/logins", s.grant},
		{"POST /v1/end-logins", s.endLogins},
		{"POST /v1/drafts", s.Limit(s.drafts, s.check)},
		{"POST /v1/services", s.Limit(s.drafts, s.save)},
	}
}

// Handler answers all paths for a caller who may do everything.
func (s *Server) Handler() http.Handler {
	mux := http.NewServeMux()
	for _, r := range s.Routes() {
		mux.HandleFunc(r.Pattern, r.Handle)
	}
	mux.HandleFunc("/", s.NotFound)
	return mux
}

// NotFound answers a path that is none.
func (s *Server) NotFound(w http.ResponseWriter, r *http.Request) {
	s.fail(w, r, fmt.Errorf("%s %q: no such path or method: %w", r.Method, api.Truncate(r.URL.Path, 64), api.ErrNotFound))
}

// inspect bounds how many of the slow questions are asked at once.
func (s *Server) inspect(answer func(*http.Request) (any, error)) http.HandlerFunc {
	return s.Limit(s.inspections, answer)
}

// Limit answers who finds a place.
func (s *Server) Limit(limiter *Limiter, answer func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		release := s.acquire(w, r, limiter)
		if release == nil {
			return
		}
		defer release()
		v, err := answer(r)
		s.Respond(w, r, v, err)
	}
}

// acquire takes one, or says that there is none.
func (s *Server) acquire(w http.ResponseWriter, r *http.Request, limiter *Limiter) (release func()) {
	if release = limiter.Acquire(callerOf(r.Context())); release == nil {
		w.Header().Set("Retry-After", "1")
		s.respondError(w, http.StatusServiceUnavailable, api.Error{Kind: api.KindBusy, Text: "too many requests at once, try again"})
	}
	return release
}

// The kinds of answers.
const (
	typeJSON   = "application/json"
	typeLines  = "application/x-ndjson"
	typeEvents = "text/event-stream"
)

// ContentTypes are those of all answers of the API.
var ContentTypes = []string{typeJSON, typeLines, typeEvents}

func (s *Server) respond(w http.ResponseWriter, status int, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		s.log.Error("encode a response", "err", err)
		s.respondError(w, http.StatusInternalServerError, api.Error{Kind: api.KindFailed, Text: "encode the response: " + err.Error()})
		return
	}
	send(w, status, b)
}

func send(w http.ResponseWriter, status int, b []byte) {
	h := w.Header()
	h.Set("Content-Type", typeJSON)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_, _ = w.Write(b) // a client that has gone has its reasons
	_, _ = io.WriteString(w, "\n")
}

func (s *Server) respondError(w http.ResponseWriter, status int, e api.Error) {
	s.respond(w, status, api.ErrorBody{Error: e})
}
