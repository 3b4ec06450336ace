package backend

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/routerid"
	"srr/internal/identity"
)

// A request for another node is forwarded by srrd (forward.go), over mutual TLS, with the certificate that the user has
// presented here. The other node verifies that certificate and applies its own rules. It has to trust this node that
// the user holds the key, so a stolen node key can impersonate any user whose certificate that node has seen. Forwarded
// users therefore have at most the operator role; administrators must connect to the node itself.
//
// A user who has logged in with a token has no certificate: the other node trusts the identity that this node asserts.
const (
	UserHeader = "Srr-User" // certificates, base64 of DER, separated by commas
	// LoginHeader is ROLE NAME VIA of a user without a certificate.
	LoginHeader = "Srr-Login"
	FromHeader  = "Srr-From" // the user's address
	// RequestHeader marks an API request. A cross-site page cannot set it.
	RequestHeader = "Srr-Request"
)

// Identity verifies certificates.
type Identity interface {
	// User authenticates the client of a connection as a user.
	User(tls.ConnectionState) (identity.User, error)
	// Node authenticates the client as a node of the cluster.
	Node(tls.ConnectionState) (name string, ok bool)
	// ClientTLS returns the configuration for a connection that only that node's console may answer.
	ClientTLS(node routerid.ID) *tls.Config
}

// Authenticator identifies the user of a request. The console uses it to decide what to show, and srrd again to
// authorize each request.
type Authenticator struct {
	Identity Identity
	// Session returns the user of a session.
	Session func(ctx context.Context, secret string) (identity.User, error)
}

// User returns the client's user or, if the client is a node, the user whose request it forwards.
func (j *Authenticator) User(r *http.Request) (identity.User, error) {
	if node, ok := j.Identity.Node(*r.TLS); ok {
		return j.forwardedUser(r, node)
	}
	user, err := j.Identity.User(*r.TLS)
	if c, none := r.Cookie(SessionCookie); err != nil && none == nil {
		return j.Session(r.Context(), c.Value)
	}
	return user, err
}

// forwardedUser returns the user of a request that a node forwards.
func (j *Authenticator) forwardedUser(r *http.Request, node string) (identity.User, error) {
	shown, said := r.Header.Get(UserHeader), r.Header.Get(LoginHeader)
	isAPI := strings.HasPrefix(r.URL.Path, "/"+api.Version+"/")
	switch {
	case isAPI && shown == "" && said != "":
		return assertedUser(said, node)
	case !isAPI || shown == "":
		return identity.User{}, errors.New("node " + node + " is not a user, and its request names no user")
	}
	chain, err := readChain(shown)
	if err != nil {
		return identity.User{}, fmt.Errorf("read the user forwarded by node %s: %w", node, err)
	}
	user, err := j.Identity.User(tls.ConnectionState{HandshakeComplete: true, PeerCertificates: chain})
	if err != nil {
		return identity.User{}, fmt.Errorf("authorize the user forwarded by node %s: %w", node, err)
	}
	user.Role, user.Via, user.Node = min(user.Role, identity.Operator), "node "+node+", "+user.Via, node
	return user, nil
}

// assertedUser parses a user without a certificate, whose identity only the forwarding node asserts.
func assertedUser(said, node string) (identity.User, error) {
	words := strings.SplitN(said, " ", 3)
	words = append(words, "", "")
	role, err := identity.ParseRole(words[0])
	if err == nil {
		err = identity.CheckUser(words[1], role)
	}
	if err != nil {
		return identity.User{}, fmt.Errorf("read the user forwarded by node %s: %w", node, err)
	}
	via := "node " + node + ", which says " + api.Truncate(api.Visible(words[2]), 128)
	return identity.User{Name: words[1], Role: min(role, identity.Operator), Via: via, Token: true, Node: node}, nil
}

// CallerOf converts a user to the API's caller.
func CallerOf(u identity.User, from string) apiserver.Caller {
	c := apiserver.Caller{Name: u.Name, From: from, Via: fmt.Sprintf("%s, %s", u.Role, u.Via), Node: cmp.Or(u.Node, u.Teller)}
	if u.Role >= identity.Operator {
		c.Priority = apiserver.PriorityOperator
	}
	return c
}

// originOf describes the client's address, including the one that a forwarding node reports.
func originOf(r *http.Request, user identity.User) string {
	if told := r.Header.Get(FromHeader); told != "" && user.Node != "" {
		return r.RemoteAddr + ", which says " + api.Truncate(api.Visible(told), 64)
	}
	return r.RemoteAddr
}

// requester is the authenticated user of a request to srrd.
type requester struct {
	identity.User
	// shown is the connection with the user's certificate.
	shown tls.ConnectionState
}

type requesterKey struct{}

func requesterOf(ctx context.Context) *requester {
	a, _ := ctx.Value(requesterKey{}).(*requester)
	return a
}

// consoleUser is the identity of the console's own requests, for live pages that are rendered once for many viewers.
var consoleUser = identity.User{Name: "console", Role: identity.Viewer, Via: "the console itself"}

// guard admits users with at least the role. A route without a role admits no user.
func (s *Server) guard(role identity.Role, next http.HandlerFunc) http.HandlerFunc {
	return s.open(func(w http.ResponseWriter, r *http.Request) {
		user, err := consoleUser, error(nil)
		if r.RemoteAddr != "" {
			user, err = s.authenticate(r)
		}
		if err == nil && (role == identity.Nobody || user.Role < role) {
			err = fmt.Errorf("%s is %s, and this needs %s", user.Name, user.Role, role)
		}
		if err != nil {
			s.opt.API.Respond(w, r, nil, &api.Error{Kind: api.KindForbidden, Text: err.Error(), Needs: role.String()})
			return
		}
		ctx := apiserver.WithCaller(r.Context(), CallerOf(user, originOf(r, user)))
		next(w, r.WithContext(context.WithValue(ctx, requesterKey{}, &requester{user, *r.TLS})))
	})
}

// authenticate authenticates the console's client.
func (s *Server) authenticate(r *http.Request) (identity.User, error) {
	s.verifying <- struct{}{}
	defer func() { <-s.verifying }()
	return s.auth.User(r)
}

// open admits every client.
func (s *Server) open(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := restore(r); err != nil {
			s.opt.API.Respond(w, r, nil, forbidden(err.Error()))
			return
		}
		next(w, r)
	}
}

// user responds with the authenticated user.
func (s *Server) user(w http.ResponseWriter, r *http.Request) {
	s.opt.API.Respond(w, r, requesterOf(r.Context()).User, nil)
}
