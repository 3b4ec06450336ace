package enrol

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/transport/members"
)

// Renewer answers POST identity.RenewPath on the CA host: a member gets current certificates for the keys
// of those that it presents.
type Renewer struct {
	Dir  string                                   // of the CA
	Node func(tls.ConnectionState) (string, bool) // authenticates the client
	Log  *slog.Logger
	Now  func() time.Time // nil: time.Now

	mu sync.Mutex // one at a time, as with Handler
}

// renewalRequest is the optional body of a request; the TLS certificate is that of the connection.
type renewalRequest struct {
	Records []byte `json:"records"` // DER
}

// renewed is the response to a renewal, in PEM.
type renewed struct {
	TLS     []byte `json:"tls"`
	Records []byte `json:"records"`
}

// ServeHTTP renews the certificates of the node at the other end.
func (h *Renewer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	out, node, err := h.serve(r)
	if errors.Is(err, errNoCAHere) {
		h.Log.Debug("a member looks for the CA", "node", node)
	} else if f := (*fault)(nil); errors.As(err, &f) {
		h.Log.Info("a renewal was refused", "node", node, "from", r.RemoteAddr, "why", err)
	} else if err != nil {
		h.Log.Error("a renewal failed", "node", node, "from", r.RemoteAddr, "err", err)
	}
	reply(w, out, err)
}

func (h *Renewer) serve(r *http.Request) (out *renewed, node string, err error) {
	if r.Method != http.MethodPost {
		return nil, "", &fault{http.StatusMethodNotAllowed, "want POST"}
	}
	ok := false
	if r.TLS != nil {
		node, ok = h.Node(*r.TLS)
	}
	if !ok {
		return nil, "", &fault{http.StatusForbidden, "only nodes of the cluster may use this path"}
	}
	presented := ca.NodeCertificates{TLS: r.TLS.PeerCertificates[0]}
	presented.Records, err = presentedRecords(r)
	if err != nil {
		return nil, node, &fault{http.StatusBadRequest, "the request cannot be read"}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	if h.Now != nil {
		now = h.Now()
	}
	c, err := ca.OpenActive(h.Dir)
	if ca.Absent(err) {
		return nil, node, errNoCAHere
	}
	if err != nil {
		return nil, node, err
	}
	defer c.Close()
	certs, issued, err := c.Renewal(presented, now)
	if errors.Is(err, ca.ErrRefused) {
		return nil, node, &fault{http.StatusConflict, err.Error()}
	}
	if err != nil {
		return nil, node, err
	}
	if issued {
		h.Log.Info("the certificates of a node were renewed", "node", node, "from", r.RemoteAddr)
	}
	return &renewed{identity.EncodeCertificates(certs.TLS), recordsOf(certs)}, node, nil
}

// presentedRecords is the certificate for records in a request; nil: it has none.
func presentedRecords(r *http.Request) (*x509.Certificate, error) {
	if r.Body == nil {
		return nil, nil
	}
	var q renewalRequest
	if err := json.NewDecoder(io.LimitReader(r.Body, maxBody)).Decode(&q); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if q.Records == nil {
		return nil, nil
	}
	return x509.ParseCertificate(q.Records)
}

// recordsOf is the certificate for records in PEM; a witness has none.
func recordsOf(certs ca.NodeCertificates) []byte {
	if certs.Records == nil {
		return nil
	}
	return identity.EncodeCertificates(certs.Records)
}

// errNoCAHere is the response of a node that is not the CA host.
var errNoCAHere = &fault{http.StatusNotFound, "the CA is not on this node"}

// ErrNotCAHost is the error of RequestRenewal at a member without the CA.
var ErrNotCAHost = errors.New("the CA is not there")

// ErrFailed is wrapped by the error of RequestRenewal at a member that answers, but issues nothing.
var ErrFailed = errors.New("the renewal failed")

// RequestRenewal asks a member for current certificates of the store's keys. The CA issues new
// ones only if the last are due, so the request also serves to locate the CA.
func RequestRenewal(ctx context.Context, network sockets.Dialer, s *identity.Store, e members.Endpoint) (ca.NodeCertificates, error) {
	none := ca.NodeCertificates{}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var q renewalRequest
	if _, records := s.Certificates(); records != nil {
		q.Records = records.Raw
	}
	body, err := json.Marshal(q)
	if err != nil {
		return none, err
	}
	response, err := e.Request(ctx, network, e.TLS(s), http.MethodPost, identity.RenewPath, body)
	if err != nil {
		return none, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	switch {
	case err != nil:
		return none, err
	case response.StatusCode == http.StatusNotFound:
		return none, ErrNotCAHost
	case response.StatusCode != http.StatusOK:
		var said struct{ Error string }
		_ = json.Unmarshal(text, &said) // the status is enough
		return none, fmt.Errorf("%w with status %d: %.300q", ErrFailed, response.StatusCode, said.Error)
	}
	var got renewed
	if err := json.Unmarshal(text, &got); err != nil {
		return none, fmt.Errorf("read the response: %w", err)
	}
	speak, err := certificateIn(got.TLS)
	if err != nil || len(got.Records) == 0 {
		return ca.NodeCertificates{TLS: speak}, err
	}
	sign, err := certificateIn(got.Records)
	return ca.NodeCertificates{TLS: speak, Records: sign}, err
}

// certificateIn parses the first certificate of a PEM text.
func certificateIn(text []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("the response contains no certificate")
	}
	return x509.ParseCertificate(block.Bytes)
}
