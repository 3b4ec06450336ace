package enrol

import (
	"bytes"
	"context"
	"crypto"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/pki/ca"
)

// Enrolled is the result of an enrolment.
type Enrolled struct {
	Keys         ca.PrivateKeys
	Certificates ca.NodeCertificates
	CA           *x509.Certificate
	List         []byte // PEM
	Cluster      string
	Holder       identity.Holder // the node's new identity
	Welcome      []byte          // from Handler.Admit; nil: the cluster is not shared
}

// maxResponse bounds the server's response, in bytes.
const maxResponse = 256 << 10

// timeout bounds one small request.
const timeout = 30 * time.Second

// connectTimeout bounds the TCP and TLS handshakes, so that a firewall that drops packets is reported soon.
const connectTimeout = 15 * time.Second

// joinTimeout bounds an enrollment.
const joinTimeout = timeout + AdmitTimeout

// Join makes keys and has them certified. Nothing is written.
func Join(ctx context.Context, t Token) (Enrolled, error) {
	return JoinAs(ctx, sockets.Host{}, t, Host{})
}

// JoinAs is Join for a host that may not suit the token. It returns ErrUnfit if the host is unfit for the granted role.
func JoinAs(ctx context.Context, network sockets.Dialer, t Token, host Host) (Enrolled, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	keys, err := ca.NewPrivateKeys()
	if err != nil {
		return Enrolled{}, err
	}
	conn, err := dialTLS(ctx, network, t.Server, identity.EnrolTLS(t.CA))
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" && ctx.Err() == nil {
		return Enrolled{}, fmt.Errorf("enroll at %s: %w; check that srrd runs there and that no firewall blocks this port, and try the same token again", t.Server, err)
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return Enrolled{}, fmt.Errorf("enroll at %s: %w; compare the clocks of both hosts (timedatectl), and try the same token again", t.Server, err)
	}
	if err != nil {
		return Enrolled{}, fmt.Errorf("enroll at %s: %w", t.Server, err)
	}
	defer conn.Close()
	e, err := enrolOver(ctx, conn, t, keys, host)
	if err != nil {
		return Enrolled{}, fmt.Errorf("enroll at %s: %w", t.Server, err)
	}
	return e, nil
}

// dialTLS connects to HOST:PORT, and completes the handshake, within connectTimeout.
func dialTLS(ctx context.Context, network sockets.Dialer, address string, config *tls.Config) (*tls.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	raw, err := network.Dial(ctx, &net.Dialer{}, "tcp", address)
	if err != nil {
		return nil, err
	}
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(address) // Dial has accepted it
	}
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		raw.Close()
		return nil, err
	}
	return conn, nil
}

// enrolOver enrols over one connection, to which the HMACs are bound.
func enrolOver(ctx context.Context, conn *tls.Conn, t Token, keys ca.PrivateKeys, host Host) (Enrolled, error) {
	state := conn.ConnectionState()
	binding, err := Binding(&state)
	if err != nil {
		return Enrolled{}, err
	}
	q, err := newRequest(t, keys, binding)
	if err != nil {
		return Enrolled{}, err
	}
	q.host = host
	a, err := post(ctx, conn, t.Server, q)
	if err != nil {
		return Enrolled{}, err
	}
	if !hmac.Equal(a.MAC, a.mac(t.Secret[:], binding)) || !hmac.Equal(a.WelcomeMAC, a.welcomeMAC(t.Secret[:], binding)) {
		return Enrolled{}, errors.New("the response is not from the server that created the token")
	}
	return a.open(t, keys)
}

func newRequest(t Token, keys ca.PrivateKeys, binding []byte) (*request, error) {
	q := &request{ID: t.ID}
	for _, k := range []struct {
		key crypto.Signer
		out *[]byte
	}{{keys.TLS, &q.TLS}, {keys.Records, &q.Records}} {
		der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, k.key)
		if err != nil {
			return nil, fmt.Errorf("request a certificate: %w", err)
		}
		*k.out = der
	}
	q.MAC = q.mac(t.Secret[:], binding)
	return q, nil
}

func post(ctx context.Context, conn net.Conn, server string, q *request) (*enrolResponse, error) {
	body, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+server+Path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.URL.RawQuery = q.host.query()
	r.Header.Set("Content-Type", "application/json")
	only := &http.Transport{
		DialTLSContext:    func(context.Context, string, string) (net.Conn, error) { return conn, nil },
		DisableKeepAlives: true,
	}
	response, err := only.RoundTrip(r) // follows no redirects
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponse+2*MaxWelcome))
	if err != nil {
		return nil, err
	}
	if response.StatusCode == errUnfit.code {
		return nil, ErrUnfit
	}
	if response.StatusCode != http.StatusOK {
		var said struct{ Error string }
		if json.Unmarshal(text, &said) != nil || said.Error == "" {
			said.Error = "status " + response.Status
		}
		return nil, errors.New(said.Error)
	}
	a := &enrolResponse{}
	if err := json.Unmarshal(text, a); err != nil {
		return nil, fmt.Errorf("read the response: %w", err)
	}
	return a, nil
}

// open verifies that the response holds certificates for these keys, issued by the token's CA.
func (a *enrolResponse) open(t Token, keys ca.PrivateKeys) (Enrolled, error) {
	e := Enrolled{Keys: keys, List: a.List, Welcome: a.Welcome}
	for _, c := range []struct {
		text []byte
		out  **x509.Certificate
	}{{a.CA, &e.CA}, {a.TLS, &e.Certificates.TLS}, {a.Records, &e.Certificates.Records}} {
		if len(c.text) == 0 && c.out == &e.Certificates.Records {
			continue // a witness, see below
		}
		cert, err := certificateIn(c.text)
		if err != nil {
			return Enrolled{}, err
		}
		*c.out = cert
	}
	if sha256.Sum256(e.CA.Raw) != t.CA || len(e.CA.URIs) != 1 {
		return Enrolled{}, errors.New("the response is from a different CA than the token")
	}
	e.Cluster = e.CA.URIs[0].Host
	var err error
	e.Holder, err = identity.HolderOf(e.Cluster, e.Certificates.TLS.URIs)
	if err != nil {
		return Enrolled{}, err
	}
	type same interface{ Equal(crypto.PublicKey) bool }
	certified := map[*x509.Certificate]same{e.Certificates.TLS: keys.TLS.Public().(same)}
	if e.Holder.Kind != identity.KindWitness {
		certified[e.Certificates.Records] = keys.Public().Records
	}
	if (e.Certificates.Records != nil) != (len(certified) == 2) {
		return Enrolled{}, errors.New("the response lacks the certificates of a " + string(e.Holder.Kind))
	}
	for cert, key := range certified {
		if !key.Equal(cert.PublicKey) || cert.CheckSignatureFrom(e.CA) != nil {
			return Enrolled{}, errors.New("the response certifies a different key")
		}
	}
	return e, nil
}
