package backend

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"log/slog"
	"net/http"
	"net/netip"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/identity"
	"srr/internal/identity/login"
	"srr/internal/pki/enrol"
)

const (
	// maxSlowRequests bounds the concurrent slow requests per priority. The console sends half as many.
	maxSlowRequests = 8
	// slowRequestTimeout bounds one slow request.
	slowRequestTimeout = 50 * time.Second
)

// Surveyor reports the network topology.
type Surveyor interface {
	// Survey returns the topology, and the paths from a router to addresses.
	Survey(ctx context.Context, from routerid.ID, to ...netip.Addr) (api.Survey, error)
}

// Credentials provides the console's trust bundle, and signs with its key.
type Credentials interface {
	TrustBundle() identity.TrustBundle
	Changes() uint64 // counts changes of the trust bundle
	SignHandshake(identity.Handshake) ([]byte, error)
}

// Options are the backends of a Server.
type Options struct {
	API         *apiserver.Server
	Snapshot    func() api.Snapshot
	Surveyor    Surveyor
	Identity    Identity
	Credentials Credentials         // nil: the console is not a separate process
	Sessions    *login.SessionStore // of users without a certificate
	Enrol       http.Handler        // enrols nodes that have a token and no certificate yet
	ServeCRLs   http.Handler        // serves CRLs to other nodes
	ReceiveCRLs http.Handler        // accepts their CRLs
	Renew       http.Handler        // renews their certificates
	Certify     http.Handler        // issues their console certificates
	// Configurator changes the services of this node; nil: it is not allowed to.
	Configurator Configurator
	Router       Router // nil: there are no routing daemons to talk to
	BGP          bool   // host routes are announced by BGP
	Connected    bool   // host routes are connected routes
	Clusters     string // the file of other clusters; "": none
	Log          *slog.Logger
}

// Server answers the console.
type Server struct {
	opt        Options
	auth       Authenticator
	secret     [32]byte // HMAC key of the CSRF tokens
	limiter    *apiserver.Limiter
	forwarding *apiserver.Limiter
	verifying  chan struct{}
	others     otherClusters
}

// maxVerifying bounds concurrent certificate verifications. More would take CPU from srrd's event loop, and a compromised
// console may request any number.
const maxVerifying = 2

// New returns a server, and enables login tokens and service editing in the API.
func New(o Options) *Server {
	s := &Server{opt: o, limiter: apiserver.NewLimiter(maxSlowRequests), forwarding: apiserver.NewLimiter(maxForwarded), verifying: make(chan struct{}, maxVerifying)}
	s.auth = Authenticator{Identity: o.Identity, Session: func(_ context.Context, secret string) (identity.User, error) {
		return o.Sessions.User(time.Now(), secret)
	}}
	_, _ = rand.Read(s.secret[:])
	o.API.SetSessionStore(granter{s})
	o.API.SetEditor(o.Configurator)
	return s
}

// Settings are streamed to the console, which needs them before it can serve. Papers is the trust bundle.
type Settings struct {
	Papers    identity.TrustBundle `json:"papers"`
	Secret    []byte               `json:"secret"`             // HMAC key of the CSRF tokens, which survive a restart of the console
	Edit      bool                 `json:"edit"`               // services may be changed here
	BGP       bool                 `json:"bgp"`                // host routes are announced by BGP
	Connected bool                 `json:",omitempty"`         // host routes are connected routes
	Clusters  bool                 `json:"clusters,omitempty"` // other clusters are listed
}

// Settings returns the current settings.
func (s *Server) Settings() Settings {
	t := Settings{Secret: s.secret[:], Edit: s.opt.Configurator != nil, BGP: s.opt.BGP, Connected: s.opt.Connected, Clusters: s.opt.Clusters != ""}
	if s.opt.Credentials != nil {
		t.Papers = s.opt.Credentials.TrustBundle()
	}
	return t
}

// changesEvery is how often the trust bundle is polled for changes.
const changesEvery = time.Second

// streamSettings streams the Settings, again after each change.
func (s *Server) streamSettings(w http.ResponseWriter, r *http.Request) {
	out := apiserver.NewStream(w, r)
	defer out.Close()
	go out.KeepAlive(r.Context())
	sent := s.opt.Credentials.Changes()
	if out.Send("terms", sent, s.Settings()) != nil {
		return
	}
	for range clock.Every(r.Context(), changesEvery) {
		now := s.opt.Credentials.Changes()
		if now == sent {
			continue
		}
		sent = now
		if out.Send("terms", sent, s.Settings()) != nil {
			return
		}
	}
}

// Signature is the response to an identity.Handshake.
type Signature struct {
	Signature []byte `json:"signature"`
}

func (s *Server) sign(w http.ResponseWriter, r *http.Request) {
	var h identity.Handshake
	err := apiserver.ReadJSON(maxLogIn, w, r, &h)
	var out Signature
	if err == nil {
		out.Signature, err = s.opt.Credentials.SignHandshake(h)
	}
	s.opt.API.Respond(w, r, out, err)
}

// BindingHeader carries, in base64, the channel binding of the enrolling node's connection to the console.
const BindingHeader = "Srr-Binding"

func (s *Server) enrol(w http.ResponseWriter, r *http.Request) {
	binding, err := base64.StdEncoding.DecodeString(r.Header.Get(BindingHeader))
	if err != nil || s.opt.Enrol == nil {
		s.opt.API.NotFound(w, r)
		return
	}
	s.opt.Enrol.ServeHTTP(w, r.WithContext(enrol.WithBinding(r.Context(), binding)))
}

// Ways selects the paths that a survey includes: from a router to addresses.
type Ways struct {
	From routerid.ID  `json:"from,omitzero"`
	To   []netip.Addr `json:"to,omitempty"`
}

// maxWays bounds the body of a survey request: some 10,000 addresses.
const maxWays = 512 << 10

func (s *Server) survey(r *http.Request) (any, error) {
	var q Ways
	if err := apiserver.ReadJSON(maxWays, nil, r, &q); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), slowRequestTimeout)
	defer cancel()
	return s.opt.Surveyor.Survey(ctx, q.From, q.To...)
}

// ForwardedCommand is a command that the console has forwarded to another node.
type ForwardedCommand struct {
	Node    string `json:"node"`
	What    string `json:"what"`
	Service string `json:"service,omitempty"`
	Result  string `json:"result"`
}

// auditForwarded adds a ForwardedCommand to the audit trail.
func (s *Server) auditForwarded(w http.ResponseWriter, r *http.Request) {
	var c ForwardedCommand
	err := apiserver.ReadJSON(maxLogIn, w, r, &c)
	if err == nil {
		s.opt.API.Record(r.Context(), apiserver.AuditEntry{What: "on " + api.Truncate(c.Node, 64) + ": " + api.Truncate(c.What, 300), Service: api.Truncate(c.Service, 64), Result: api.Truncate(c.Result, 600)})
	}
	s.opt.API.Respond(w, r, struct{}{}, err)
}
