package enrol

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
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

// ConsoleIssuer answers POST identity.ConsolePath on the CA host: a node gets a certificate for its console.
type ConsoleIssuer struct {
	Dir  string                                   // of the CA
	Node func(tls.ConnectionState) (string, bool) // authenticates the client
	Log  *slog.Logger

	mu sync.Mutex // one request at a time waits for the CA's lock
}

type consoleIssued struct {
	Certificate []byte `json:"certificate"` // DER
}

// ServeHTTP certifies the console of the node at the other end.
func (h *ConsoleIssuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	out, err := h.serve(w, r)
	if _, refused := errors.AsType[*fault](err); err != nil && !refused {
		h.Log.Error("a console's certificate was not issued", "from", r.RemoteAddr, "err", err)
	}
	reply(w, out, err)
}

func (h *ConsoleIssuer) serve(w http.ResponseWriter, r *http.Request) (*consoleIssued, error) {
	if r.Method != http.MethodPost {
		return nil, &fault{http.StatusMethodNotAllowed, "want POST"}
	}
	ok := r.TLS != nil
	if ok {
		_, ok = h.Node(*r.TLS)
	}
	if !ok {
		return nil, &fault{http.StatusForbidden, "only nodes of the cluster may use this path"}
	}
	var q identity.ConsoleRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody)).Decode(&q); err != nil {
		return nil, &fault{http.StatusBadRequest, "the request cannot be read"}
	}
	cert, err := h.issue(&q, r.TLS.PeerCertificates[0])
	if err != nil {
		return nil, err
	}
	return &consoleIssued{cert.Raw}, nil
}

func (h *ConsoleIssuer) issue(q *identity.ConsoleRequest, node *x509.Certificate) (*x509.Certificate, error) {
	key, err := q.Verify(node)
	if err == nil {
		err = ca.CheckKey(key)
	}
	if err != nil {
		return nil, &fault{http.StatusForbidden, err.Error()}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	c, err := ca.OpenActive(h.Dir)
	if ca.Absent(err) {
		return nil, errNoCAHere
	}
	if err != nil {
		return nil, err
	}
	defer c.Close()
	cert, issued, err := c.IssueConsole(node, key, time.Now())
	if errors.Is(err, ca.ErrNotOurNode) {
		return nil, &fault{http.StatusForbidden, err.Error()}
	}
	if issued {
		h.Log.Info("a console's certificate was issued", "node", node.Subject.CommonName)
	}
	return cert, err
}

// CertifyOwn certifies the console of this host. The error is ErrNotCAHost if the CA is not here.
func (h *ConsoleIssuer) CertifyOwn(c *identity.Console) error {
	q, node, err := c.Request()
	if err != nil {
		return err
	}
	cert, err := h.issue(&q, node)
	if errors.Is(err, errNoCAHere) {
		return ErrNotCAHost
	}
	if err != nil {
		return err
	}
	return c.Install(cert)
}

// CertifyConsole requests the certificate of this node's console at the console or peer port of another node.
// The error is ErrNotCAHost if that node has no CA, or is too old to know the path.
func CertifyConsole(ctx context.Context, network sockets.Dialer, s *identity.Store, c *identity.Console, e members.Endpoint) error {
	node := e.RouterID
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	q, _, err := c.Request()
	if err != nil {
		return err
	}
	body, err := json.Marshal(q)
	if err != nil {
		return err
	}
	response, err := e.Request(ctx, network, e.TLS(s), http.MethodPost, identity.ConsolePath, body)
	if err != nil {
		return fmt.Errorf("request the console's certificate from node %s: %w", node, err)
	}
	defer response.Body.Close()
	var got struct {
		consoleIssued
		Error any `json:"error"`
	}
	err = json.NewDecoder(io.LimitReader(response.Body, maxResponse)).Decode(&got)
	switch {
	case response.StatusCode == http.StatusNotFound || response.StatusCode == http.StatusUnauthorized:
		return ErrNotCAHost
	case err != nil || response.StatusCode != http.StatusOK:
		return fmt.Errorf("request the console's certificate from node %s: status %d: %.200q", node, response.StatusCode, fmt.Sprint(got.Error))
	}
	cert, err := x509.ParseCertificate(got.Certificate)
	if err != nil {
		return fmt.Errorf("read the console's certificate from node %s: %w", node, err)
	}
	return c.Install(cert)
}
