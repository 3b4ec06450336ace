package console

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
	"srr/internal/identity/enrol"
	"srr/internal/identity/login"
)

const (
	// maxQuestions is how many slow questions of one rank are answered at once. The console
	// asks half as many.
	maxQuestions = 8
	// questionTimeout is how long one may take.
	questionTimeout = 50 * time.Second
)

// Surveyor draws the network.
type Surveyor interface {
	// Survey is the network, and the ways from a router to addresses.
	Survey(ctx context.Context, from routerid.ID, to ...netip.Addr) (api.Survey, error)
}

// Credentials has the certificate that the console shows, and its key.
type Credentials interface {
	TrustBundle() identity.TrustBundle
	Changes() uint64 // of the papers
	SignHandshake(identity.Handshake) ([]byte, error)
}

// Options are what the console can ask for.
type Options struct {
	API         *apiserver.Server
	Snapshot    func() api.Snapshot
	Surveyor    Surveyor
	Identity    Identity
	Credentials Credentials         // nil: the console is no process of its own
	Sessions    *login.SessionStore // of users without a certificate
	Enrol       http.Handler        // answers nodes that have a token and no certificate yet
	ServeCRLs   http.Handler        // shows other nodes what was revoked
	ReceiveCRLs http.Handler        // hears from them that there is more
	Renew       http.Handler        // gives other nodes new certificates
	Certify     http.Handler        // gives them certificates for their consoles
	// Configurator changes the services of this node; nil: it is not allowed to.
	Configurator Configurator
	Router       Router // nil: there are no routing daemons to talk to
	BGP          bool   // host routes are announced by BGP
	Log          *slog.Logger
}

// Server answers the console.
type Server struct {
	opt        Options
	judge      Authenticator
	secret     [32]byte // of the tokens in forms
	places     *apiserver.Limiter
	forwarding *apiserver.Limiter
	judging    chan struct{}
}

// maxJudging is how many certificates are looked at together. srrd's loop would wait behind more,
// and a console that somebody has broken into may send any number.
const maxJudging = 2

// New makes a server, and lets the API make tokens for the login, and change services.
func New(o Options) *Server {
	s := &Server{opt: o, places: apiserver.NewLimiter(maxQuestions), forwarding: apiserver.NewLimiter(maxForwarded), judging: make(chan struct{}, maxJudging)}
	s.judge = Authenticator{Identity: o.Identity, Session: func(_ context.Context, secret string) (identity.User, error) {
		return o.Sessions.User(time.Now(), secret)
	}}
	_, _ = rand.Read(s.secret[:])
	o.API.SetSessionStore(granter{s})
	o.API.SetEditor(o.Configurator)
	return s
}

// Settings are what the console must know before it can begin, and what changes of that.
type Settings struct {
	Papers identity.TrustBundle `json:"papers"`
	Secret []byte               `json:"secret"` // of the tokens in forms: they stay good when the console ends
	Edit   bool                 `json:"edit"`   // services may be changed here
	BGP    bool                 `json:"bgp"`    // host routes are announced by BGP
}

// Settings are those of now.
func (s *Server) Settings() Settings {
	t := Settings{Secret: s.secret[:], Edit: s.opt.Configurator != nil, BGP: s.opt.BGP}
	if s.opt.Credentials != nil {
		t.Papers = s.opt.Credentials.TrustBundle()
	}
	return t
}

// changesEvery is how often it is looked whether there are new papers.
const changesEvery = time.Second

// terms sends them, and again when they change.
func (s *Server) terms(w http.ResponseWriter, r *http.Request) {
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
		if sent = now; out.Send("terms", sent, s.Settings()) != nil {
			return
		}
	}
}

// Signature is an answer to an identity.Handshake.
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

// BindingHeader has what binds an enrolment to the connection that the console has with the
// node, as base64.
const BindingHeader = "Srr-Binding"

func (s *Server) enrol(w http.ResponseWriter, r *http.Request) {
	binding, err := base64.StdEncoding.DecodeString(r.Header.Get(BindingHeader))
	if err != nil || s.opt.Enrol == nil {
		s.opt.API.NotFound(w, r)
		return
	}
	s.opt.Enrol.ServeHTTP(w, r.WithContext(enrol.WithBinding(r.Context(), binding)))
}

// Ways are those to be drawn into a survey: from a router to addresses.
type Ways struct {
	From routerid.ID  `json:"from,omitzero"`
	To   []netip.Addr `json:"to,omitempty"`
}

// maxWays bounds a question for ways: some 10,000 addresses.
const maxWays = 512 << 10

func (s *Server) survey(r *http.Request) (any, error) {
	var q Ways
	if err := apiserver.ReadJSON(maxWays, nil, r, &q); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), questionTimeout)
	defer cancel()
	return s.opt.Surveyor.Survey(ctx, q.From, q.To...)
}

// ForwardedCommand is a command that the console has carried to another node.
type ForwardedCommand struct {
	Node    string `json:"node"`
	What    string `json:"what"`
	Service string `json:"service,omitempty"`
	Result  string `json:"result"`
}

// carried writes it down.
func (s *Server) carried(w http.ResponseWriter, r *http.Request) {
	var c ForwardedCommand
	err := apiserver.ReadJSON(maxLogIn, w, r, &c)
	if err == nil {
		s.opt.API.Record(r.Context(), apiserver.AuditEntry{What: "on " + api.Truncate(c.Node, 64) + ": " + api.Truncate(c.What, 300), Service: api.Truncate(c.Service, 64), Result: api.Truncate(c.Result, 600)})
	}
	s.opt.API.Respond(w, r, struct{}{}, err)
}
