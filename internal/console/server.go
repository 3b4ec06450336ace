package console

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/client"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/console/backend"
	"srr/internal/identity"
)

// Limits. net/http has no default for most of them.
const (
	readHeaderTimeout = 5 * time.Second // of the handshake, too
	readTimeout       = 10 * time.Second
	responseTimeout   = 60 * time.Second // of one answer that is not a stream
	idleTimeout       = 60 * time.Second
	maxHeaderBytes    = 16 << 10
	maxBodyBytes      = 64 << 10
	maxStreams        = 64 // of one HTTP/2 connection
)

// Identity authenticates clients and provides this node's certificate.
type Identity interface {
	backend.Identity
	// ServerTLS is the configuration of a listener for these protocols (ALPN).
	ServerTLS(protocols ...string) *tls.Config
}

// Options are the dependencies of a console.
type Options struct {
	Srrd     http.RoundTripper   // the transport to package backend
	Snapshot func() api.Snapshot // the newest one
	Identity Identity
	Settings backend.Settings // its trust bundle is not used here
	Log      *slog.Logger
}

// Server is the console of one node.
type Server struct {
	simulation Simulation // nil: the cluster is real

	opt          Options
	mapLayout    mapLayout
	log          *slog.Logger
	srrd         *client.Client
	auth         backend.Authenticator
	api          *apiserver.Server // serves snapshots only
	pages        *http.ServeMux
	live         *live
	latestEvents *latestEvents
	names        names
	fleet        *fleet
	statuses     statuses
	journals     journalCache
	refusals     clock.Quota   // rate-limits log lines about refused requests
	slots        chan struct{} // semaphore for page renders
	watchers     *apiserver.Limiter
	passing      *apiserver.Limiter // API requests passed to srrd
	requests     *quota
	anonymous    *quota
	rates        rates
	forwarding   forwardQueues
	slowRequests map[apiserver.Priority]chan struct{} // semaphores for slow requests
}

// New makes a console. Serve must run for live pages to go on.
func New(o Options) *Server {
	s := &Server{opt: o, log: o.Log, slots: make(chan struct{}, maxRenders), watchers: apiserver.NewLimiter(maxWatching), passing: apiserver.NewLimiter(maxPassing), requests: newQuota(maxRequests, maxRequestsPerClient), anonymous: newQuota(maxAnonymous, maxAnonymousPerClient)}
	s.slowRequests = map[apiserver.Priority]chan struct{}{apiserver.PriorityViewer: make(chan struct{}, maxSlowRequests), apiserver.PriorityOperator: make(chan struct{}, maxSlowRequests)}
	s.srrd = client.Over(userTransport{o.Srrd})
	s.auth = backend.Authenticator{Identity: o.Identity, Session: func(ctx context.Context, _ string) (identity.User, error) {
		return client.Get[identity.User](ctx, s.srrd, "console/user", nil)
	}}
	s.api = apiserver.New(snapshotBackend{snapshot: o.Snapshot}, nil, o.Log)
	s.live = newLive(s.mainPart)
	s.latestEvents = newLatestEvents()
	s.names = names{config: func(node routerid.ID) *tls.Config { return anonymous(o.Identity.ClientTLS(node)) }}
	s.fleet = newFleet(s.srrd)
	s.pages = s.pageMux()
	return s
}

// Changed signals a new snapshot. It never blocks.
func (s *Server) Changed() {
	s.live.changed()
	s.api.Changed()
}

// Listen opens the address. MPTCP stays off: rules about TCP in packet filters
// and sandboxes do not see it.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	var lc net.ListenConfig
	lc.SetMultipathTCP(false)
	l, err := lc.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("open the console: %w", err)
	}
	return l, nil
}

// Serve answers on a listener until ctx ends, then closes it. It returns nil
// after ctx ended.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go s.live.run(ctx)
	go s.api.Run(ctx)
	go s.latestEvents.follow(ctx, s.srrd)
	go s.names.follow(ctx, s.opt.Snapshot)
	if s.opt.Settings.Clusters {
		go s.fleet.follow(ctx, s.srrd)
	}
	srv := s.httpServer()
	return apiserver.ServeUntil(ctx, srv, "the console", func() error { return srv.ServeTLS(newConnLimit(l), "", "") })
}

func (s *Server) httpServer() *http.Server {
	config := s.opt.Identity.ServerTLS("h2", "http/1.1").Clone()
	config.MinVersion = tls.VersionTLS13
	return &http.Server{
		Handler:           s.limitClients(s.handler()),
		TLSConfig:         config,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      responseTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: maxStreams},
		// Failed handshakes of unauthenticated clients would flood the log.
		ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
}
