package console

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

// A request that another node has to answer is carried there by srrd (forward.go), over
// mutual TLS, with the certificate that the user has shown here. The other node
// judges that certificate itself, so that its own rules say what the user may do.
// It believes this node that it was shown, and a certificate is no secret: whoever has
// a node's key can name any user whose certificate that node has seen. So whoever is
// carried counts as an operator at most, and what is for administrators is asked of the
// node itself.
//
// Of a user who has logged in by a token there is nothing to be judged there: the
// other node takes this one's word for who it is.
const (
	UserHeader = "Srr-User" // certificates, base64 of DER, separated by commas
	// LoginHeader is ROLE NAME VIA of a user who has shown none.
	LoginHeader = "Srr-Login"
	FromHeader  = "Srr-From" // where the user came from
	// RequestHeader marks a request as that of a program, which a foreign page cannot send.
	RequestHeader = "Srr-Request"
)

// Identity judges certificates.
type Identity interface {
	// User is who the certificate of a connection belongs to. An error: nobody.
	User(tls.ConnectionState) (identity.User, error)
	// Node is which node of the cluster it belongs to, if it does.
	Node(tls.ConnectionState) (name string, ok bool)
	// ClientTLS is the configuration of a connection to a node's console: nobody else may answer.
	ClientTLS(node routerid.ID) *tls.Config
}

// Authenticator says who makes a request: the console judges by it what it shows to whom, and srrd
// once more what it does for whom.
type Authenticator struct {
	Identity Identity
	// Session is whose session this is.
	Session func(ctx context.Context, secret string) (identity.User, error)
}

// User is who is at the other end, or whose request a node brings from there.
func (j *Authenticator) User(r *http.Request) (identity.User, error) {
	if node, ok := j.Identity.Node(*r.TLS); ok {
		return j.brought(r, node)
	}
	user, err := j.Identity.User(*r.TLS)
	if c, none := r.Cookie(SessionCookie); err != nil && none == nil {
		return j.Session(r.Context(), c.Value)
	}
	return user, err
}

// brought is the user whose request a node brings.
func (j *Authenticator) brought(r *http.Request, node string) (identity.User, error) {
	shown, said := r.Header.Get(UserHeader), r.Header.Get(LoginHeader)
	isAPI := strings.HasPrefix(r.URL.Path, "/"+api.Version+"/")
	switch {
	case isAPI && shown == "" && said != "":
		return vouchedFor(said, node)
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

// vouchedFor is a user of whom only the node that brings them knows anything.
func vouchedFor(said, node string) (identity.User, error) {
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

// CallerOf is a user in the words of the API.
func CallerOf(u identity.User, from string) apiserver.Caller {
	c := apiserver.Caller{Name: u.Name, From: from, Via: fmt.Sprintf("%s, %s", u.Role, u.Via), Node: cmp.Or(u.Node, u.Teller)}
	if u.Role >= identity.Operator {
		c.Priority = apiserver.PriorityOperator
	}
	return c
}

// originOf is where a request comes from, also if a node brings it.
func originOf(r *http.Request, user identity.User) string {
	if told := r.Header.Get(FromHeader); told != "" && user.Node != "" {
		return r.RemoteAddr + ", which says " + api.Truncate(api.Visible(told), 64)
	}
	return r.RemoteAddr
}

// asker is whose question srrd answers.
type asker struct {
	identity.User
	// shown is the connection with the user's certificate.
	shown tls.ConnectionState
}

type askerKey struct{}

func askerOf(ctx context.Context) *asker {
	a, _ := ctx.Value(askerKey{}).(*asker)
	return a
}

// itself is the console when it asks for nobody: for pages that many watch, which are made
// once for all of them. It may see what every viewer sees.
var itself = identity.User{Name: "console", Role: identity.Viewer, Via: "the console itself"}

// guard lets in whose bearer may do what a route is for; without a role it is for nobody.
func (s *Server) guard(role identity.Role, next http.HandlerFunc) http.HandlerFunc {
	return s.open(func(w http.ResponseWriter, r *http.Request) {
		user, err := itself, error(nil)
		if r.RemoteAddr != "" {
			user, err = s.bearer(r)
		}
		if err == nil && (role == identity.Nobody || user.Role < role) {
			err = fmt.Errorf("%s is %s, and this needs %s", user.Name, user.Role, role)
		}
		if err != nil {
			s.opt.API.Respond(w, r, nil, &api.Error{Kind: api.KindForbidden, Text: err.Error(), Needs: role.String()})
			return
		}
		ctx := apiserver.WithCaller(r.Context(), CallerOf(user, originOf(r, user)))
		next(w, r.WithContext(context.WithValue(ctx, askerKey{}, &asker{user, *r.TLS})))
	})
}

// bearer judges who has made the console ask.
func (s *Server) bearer(r *http.Request) (identity.User, error) {
	s.judging <- struct{}{}
	defer func() { <-s.judging }()
	return s.judge.User(r)
}

// open lets everybody in.
func (s *Server) open(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := restore(r); err != nil {
			s.opt.API.Respond(w, r, nil, forbidden(err.Error()))
			return
		}
		next(w, r)
	}
}

// user says whose session it is that the bearer has.
func (s *Server) user(w http.ResponseWriter, r *http.Request) {
	s.opt.API.Respond(w, r, askerOf(r.Context()).User, nil)
}
