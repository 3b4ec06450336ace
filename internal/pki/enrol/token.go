// Package enrol issues a new node's certificates in exchange for a one-time token.
//
// The token carries the address of the CA host, the SHA-256 of the CA's certificate, and a secret. The node connects by
// TLS and accepts only a server certified by that CA. It sends CSRs for keys that never leave it, and proves knowledge
// of the secret by an HMAC over them that is bound to the connection; so does the server. The subject of the
// certificates is stored with the token on the server, so the node cannot influence it.
package enrol

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"srr/internal/base/tokentext"
	"srr/internal/identity"
	"srr/internal/pki/ca"
)

// Token is the enrolment token that an operator copies to the new node.
type Token struct {
	Server string // HOST:PORT of the HTTPS server of the node where the CA is
	CA     [sha256.Size]byte
	ID     ca.TokenID
	Secret [32]byte
}

// TokenPrefix is how every token begins.
const TokenPrefix = "srr-join-1."

// fixedLength is the length of a token's fields other than Server.
const fixedLength = len(ca.TokenID{}) + 32 + sha256.Size

// maxLength limits the text of a token. It is far above that of a token with the longest host name.
const maxLength = len(TokenPrefix) + 1000

// String encodes the token without white space.
func (t Token) String() string {
	b := append(t.ID[:], t.Secret[:]...)
	b = append(append(b, t.CA[:]...), t.Server...)
	return tokentext.Encode(TokenPrefix, b)
}

var errNoToken = fmt.Errorf("this is not an enrollment token: tokens begin with %q", TokenPrefix)

// ParseToken is the inverse of Token.String.
func ParseToken(s string) (Token, error) {
	if len(strings.TrimSpace(s)) > maxLength {
		return Token{}, errNoToken
	}
	b, err := tokentext.Decode(TokenPrefix, s)
	if errors.Is(err, tokentext.ErrPrefix) {
		return Token{}, errNoToken
	}
	if err != nil || len(b) <= fixedLength {
		return Token{}, tokentext.ErrDamaged
	}
	t := Token{ID: ca.TokenID(b[:8]), Secret: [32]byte(b[8:40]), CA: [32]byte(b[40:72]), Server: string(b[72:])}
	return t, identity.CheckServer(t.Server)
}

// request is the body of an enrolment request.
type request struct {
	ID      ca.TokenID `json:"id"`
	TLS     []byte     `json:"tls"`     // PKCS #10, DER
	Records []byte     `json:"records"` // the same
	MAC     []byte     `json:"mac"`

	host Host // the client sends it in the URL
}

// enrolResponse is the body of an enrolment response, in PEM.
type enrolResponse struct {
	CA      []byte `json:"ca"`
	TLS     []byte `json:"tls"`
	Records []byte `json:"records"`
	List    []byte `json:"list"`
	MAC     []byte `json:"mac"`
	// The welcome has its own MAC, because older clients verify the first without it.
	Welcome    []byte `json:"welcome,omitempty"`
	WelcomeMAC []byte `json:"welcome_mac,omitempty"`
}

func (r *request) mac(secret []byte, binding []byte) []byte {
	return mac(secret, "request", binding, r.ID[:], r.TLS, r.Records)
}

func (a *enrolResponse) mac(secret []byte, binding []byte) []byte {
	return mac(secret, "answer", binding, a.CA, a.TLS, a.Records, a.List)
}

// welcomeMAC is nil without a welcome.
func (a *enrolResponse) welcomeMAC(secret []byte, binding []byte) []byte {
	if len(a.Welcome) == 0 {
		return nil
	}
	return mac(secret, "welcome", binding, a.MAC, a.Welcome)
}

// mac is the HMAC of parts. Each is hashed separately, so that their boundaries are unambiguous.
func mac(secret []byte, what string, parts ...[]byte) []byte {
	h := hmac.New(sha256.New, secret)
	for _, p := range append([][]byte{[]byte("SRR enrolment, " + what)}, parts...) {
		sum := sha256.Sum256(p)
		h.Write(sum[:])
	}
	return h.Sum(nil)
}

// Binding returns the channel binding, which only the two ends of the TLS connection know (RFC 9266).
func Binding(state *tls.ConnectionState) ([]byte, error) {
	if state == nil || !state.HandshakeComplete {
		return nil, errors.New("enrollment requires TLS")
	}
	return state.ExportKeyingMaterial("EXPORTER-Channel-Binding", nil, 32)
}

type bindingKey struct{}

// WithBinding attaches the channel binding to a request whose TLS connection is terminated by another process.
func WithBinding(ctx context.Context, binding []byte) context.Context {
	return context.WithValue(ctx, bindingKey{}, binding)
}

func bindingOf(r *http.Request) ([]byte, error) {
	if told, ok := r.Context().Value(bindingKey{}).([]byte); ok {
		return told, nil
	}
	return Binding(r.TLS)
}
