package enrol

import (
	"context"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/identity"
	"srr/internal/pki/ca"
)

// Path is where the handler is mounted. It needs no role: the token authorizes the request.
const Path = "/api/v1/enrol"

// maxBody bounds a request, which holds two CSRs of about 250 bytes in base64.
const maxBody = 16 << 10

// Handler answers POST Path. It refuses unless Dir holds the CA. The server must use identity.Store.ServerTLS.
type Handler struct {
	Dir string // of the CA, for example /etc/srr/pki/ca
	Log *slog.Logger
	Now func() time.Time // nil: time.Now
	// Admit, if set, is called after the token was verified and before it is spent, without the CA's lock.
	Admit Admit
	// OSPF means that the servers of the cluster need ospfd; see Unfit.
	OSPF bool

	// refused rate-limits the log lines that unauthenticated clients can cause.
	refused clock.Quota
	// turn serializes enrolments: they are rare, and the CA is locked anyway.
	turn chan struct{}
	once sync.Once
}

// Admit decides on an enrollment within AdmitTimeout. An error refuses it, is shown to the joining node, and leaves the
// token usable. The welcome, of at most MaxWelcome bytes, becomes Enrolled.Welcome.
type Admit = func(ctx context.Context, n ca.Node, pin identity.Pin) (welcome []byte, err error)

// The limits of Admit.
const (
	AdmitTimeout = 30 * time.Second
	MaxWelcome   = 1 << 20
)

// fault is an error that may be disclosed to the client.
type fault struct {
	code int
	text string
}

func (f *fault) Error() string { return f.text }

// errDenied is the same for every cause, so that an unauthenticated client learns nothing.
var errDenied = &fault{http.StatusForbidden, ca.ErrToken.Error()}

// ServeHTTP enrols one node.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	out, node, err := h.serve(w, r)
	f := &fault{}
	switch {
	case err == nil:
		h.Log.Warn("a node was enrolled", "node", node.Name, "from", r.RemoteAddr)
	case errors.As(err, &f):
		if tell, untold := h.refused.Take(time.Now()); tell {
			h.Log.Warn("an enrollment was refused", "from", r.RemoteAddr, "why", err, "untold", untold)
		}
	default:
		h.Log.Error("an enrollment failed", "from", r.RemoteAddr, "err", err)
	}
	reply(w, out, err)
}

// reply writes the result or the error. Internal errors of the CA are not disclosed.
func reply(w http.ResponseWriter, out any, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	if err == nil {
		_ = json.NewEncoder(w).Encode(out) // the client is gone, and its token is spent
		return
	}
	f := &fault{}
	if !errors.As(err, &f) {
		f = &fault{http.StatusInternalServerError, "the CA is not usable; see the log of srrd on the server that has responded"}
	}
	w.WriteHeader(f.code)
	_ = json.NewEncoder(w).Encode(map[string]string{"error": f.text}) // the client is gone
}

func (h *Handler) serve(w http.ResponseWriter, r *http.Request) (*enrolResponse, ca.Node, error) {
	none := ca.Node{}
	if r.Method != http.MethodPost {
		return nil, none, &fault{http.StatusMethodNotAllowed, "want POST"}
	}
	binding, err := bindingOf(r)
	if err != nil {
		return nil, none, &fault{http.StatusBadRequest, err.Error()}
	}
	var q request
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody))
	d.DisallowUnknownFields()
	if err := d.Decode(&q); err != nil {
		return nil, none, &fault{http.StatusBadRequest, "the request cannot be read"}
	}
	if h.Admit != nil { // it may outlast the server's time limits; not every writer has any
		control, end := http.NewResponseController(w), time.Now().Add(joinTimeout)
		_, _ = control.SetReadDeadline(end), control.SetWriteDeadline(end)
	}
	h.once.Do(func() { h.turn = make(chan struct{}, 1) })
	select { // wait rather than refuse: an unauthenticated client may hold the slot
	case h.turn <- struct{}{}:
		defer func() { <-h.turn }()
		return h.enrol(r.Context(), &q, binding, hostOf(r.URL.Query()))
	case <-r.Context().Done():
		return nil, none, &fault{http.StatusServiceUnavailable, busy}
	}
}

const busy = "another node is being enrolled"

func (h *Handler) enrol(ctx context.Context, q *request, binding []byte, host Host) (*enrolResponse, ca.Node, error) {
	now := time.Now()
	if h.Now != nil {
		now = h.Now()
	}
	c, t, err := h.authenticate(q, binding, now)
	if err != nil {
		return nil, ca.Node{}, err
	}
	c.Close()
	if err := host.check(t.Node, h.OSPF); err != nil {
		return nil, t.Node, err
	}
	keys, err := q.keys()
	if err != nil {
		return nil, t.Node, &fault{http.StatusBadRequest, err.Error()}
	}
	welcome, err := h.admit(ctx, t.Node, keys)
	if err != nil {
		return nil, t.Node, err
	}
	if c, _, err = h.authenticate(q, binding, now); err != nil { // the token may have been withdrawn meanwhile
		return nil, t.Node, err
	}
	defer c.Close()
	if err := c.Spend(t); err != nil {
		return nil, t.Node, err
	}
	out, err := issue(c, t.Node, keys, now)
	if err == nil {
		out.MAC = out.mac(t.Secret, binding)
		out.Welcome = welcome
		out.WelcomeMAC = out.welcomeMAC(t.Secret, binding)
	}
	return out, t.Node, err
}

// authenticate opens the CA and returns the token that authorizes a request.
func (h *Handler) authenticate(q *request, binding []byte, now time.Time) (*ca.CA, ca.Token, error) {
	c, err := ca.OpenActive(h.Dir)
	if ca.Absent(err) {
		err = errNoCAHere
	}
	if err != nil {
		return nil, ca.Token{}, err
	}
	t, err := c.Token(q.ID, now)
	if errors.Is(err, ca.ErrToken) || err == nil && !hmac.Equal(q.MAC, q.mac(t.Secret, binding)) {
		err = errDenied
	}
	if err != nil {
		c.Close()
		return nil, ca.Token{}, err
	}
	return c, t, nil
}

func (h *Handler) admit(ctx context.Context, n ca.Node, keys ca.NodeKeys) ([]byte, error) {
	if h.Admit == nil {
		return nil, nil
	}
	pin, err := identity.NewPin(n.Name, n.RouterID, keys.TLS, keys.Records)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, AdmitTimeout)
	defer cancel()
	welcome, err := h.Admit(ctx, n, pin)
	if err != nil {
		return nil, &fault{http.StatusConflict, err.Error()}
	}
	if len(welcome) > MaxWelcome {
		return nil, &fault{http.StatusConflict, "the cluster's description for the new member exceeds 1 MiB"}
	}
	return welcome, nil
}

// keys verifies the CSRs, which prove possession of the private keys. Their subjects are ignored.
func (q *request) keys() (ca.NodeKeys, error) {
	speak, err := publicOf(q.TLS)
	if err != nil {
		return ca.NodeKeys{}, err
	}
	records, err := publicOf(q.Records)
	if err != nil {
		return ca.NodeKeys{}, err
	}
	key, ok := records.(ed25519.PublicKey)
	if !ok {
		return ca.NodeKeys{}, errors.New("the key for records must be Ed25519")
	}
	return ca.NodeKeys{TLS: speak, Records: key}, nil
}

func publicOf(der []byte) (any, error) {
	c, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, errors.New("the certificate request cannot be read")
	}
	if err := c.CheckSignature(); err != nil {
		return nil, errors.New("the certificate request is not signed by its key")
	}
	return c.PublicKey, ca.CheckKey(c.PublicKey)
}

func issue(c *ca.CA, n ca.Node, keys ca.NodeKeys, now time.Time) (*enrolResponse, error) {
	certs, err := c.IssueNode(n, keys, ca.ValidNode, now)
	if err != nil {
		return nil, err
	}
	list, err := c.CRL(now)
	if err != nil {
		return nil, err
	}
	return &enrolResponse{
		CA: identity.EncodeCertificates(c.Certificate), TLS: identity.EncodeCertificates(certs.TLS),
		Records: recordsOf(certs), List: list,
	}, nil
}

// NewToken makes a token at the CA for a node that enrols at server.
func NewToken(c *ca.CA, server string, n ca.Node, valid time.Duration, now time.Time) (Token, error) {
	if err := identity.CheckServer(server); err != nil {
		return Token{}, err
	}
	t, err := c.NewToken(n, valid, now)
	if err != nil {
		return Token{}, err
	}
	return Token{Server: server, CA: c.Hash(), ID: t.ID, Secret: [32]byte(t.Secret)}, nil
}
