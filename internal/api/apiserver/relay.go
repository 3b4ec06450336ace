package apiserver

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"srr/internal/api"
)

// In a shared cluster root on one server is root on all, since it can commit a service that runs any command. So the
// control socket relays requests to the other servers. The console never does: its users have no more than their role.

const (
	// RelayPrefix precedes the path of a relayed request on the peer port.
	RelayPrefix = "/relay"
	// userHeader names the user of the relaying server's socket.
	userHeader = "Srr-Socket-User"
	onPattern  = "/" + api.Version + "/on/{node}/{path...}"
)

// Relay connects the servers of a shared cluster.
type Relay interface {
	// To returns a transport to the peer port of another server, or why there is none.
	To(n *api.Node) (http.RoundTripper, error)
	// From returns the server that has sent a request to the peer port; false if it is anyone else.
	From(r *http.Request) (server string, ok bool)
}

// SetRelay enables the relay. Call it before Serve.
func (s *Server) SetRelay(r Relay) { s.relay = r }

// forward serves onPattern on the control socket.
func (s *Server) forward(local http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		caller := callerOf(r.Context())
		if s.relay == nil || caller.From != fromSocket {
			s.NotFound(w, r)
			return
		}
		snap := s.backend.Snapshot()
		n, err := snap.FindNode(r.PathValue("node"))
		if err != nil {
			s.fail(w, r, err)
			return
		}
		path := "/" + api.Version + "/" + r.PathValue("path")
		if n.Self {
			local.ServeHTTP(w, withPath(r, path))
			return
		}
		transport, err := s.relay.To(n)
		if err != nil {
			s.fail(w, r, err)
			return
		}
		s.proxy(w, withPath(r, RelayPrefix+path), n.Title(), transport)
	}
}

func withPath(r *http.Request, path string) *http.Request {
	r = r.Clone(r.Context())
	r.URL = &url.URL{Path: path, RawQuery: r.URL.RawQuery}
	return r
}

// proxy passes a request to another server, and its response back as it arrives.
func (s *Server) proxy(w http.ResponseWriter, r *http.Request, node string, transport http.RoundTripper) {
	connected := false
	ctx := httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected = true }})
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // The other server limits the time, except for a stream.
	proxy := httputil.ReverseProxy{
		Transport: transport, FlushInterval: -1, ErrorLog: s.errorLog(),
		Rewrite: func(p *httputil.ProxyRequest) { p.Out.Header.Set(userHeader, callerOf(ctx).Name) },
		ModifyResponse: func(resp *http.Response) error {
			isOfAPI := resp.Header.Get("Content-Type") == typeJSON
			there := "run the command on " + node
			switch {
			case resp.StatusCode == http.StatusNotFound && !isOfAPI:
				return &api.Refusal{Rule: "old-version", Text: "its srrd takes no commands from other servers", Advice: there}
			case resp.StatusCode == http.StatusForbidden:
				return &api.Refusal{Rule: "not-accepted", Text: "its srrd does not count this node as a server of a shared cluster", Advice: there}
			}
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			if _, isRefusal := errors.AsType[*api.Refusal](err); !isRefusal {
				err = noResponse(node, connected && r.Method != http.MethodGet, err)
			}
			s.fail(w, r, err)
		},
	}
	proxy.ServeHTTP(w, r.WithContext(ctx))
}

func noResponse(node string, mayBeDone bool, cause error) error {
	text := fmt.Sprintf("%s does not respond on its peer port: %v", node, cause)
	if mayBeDone {
		text += "; the command may have been carried out: see srrctl events --all"
	}
	return &api.Error{Kind: api.KindUnreachable, Text: text}
}

// Relayed serves RelayPrefix on the peer port. It does not relay any further.
func (s *Server) Relayed() http.Handler {
	local := s.localHandler()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		server, isServer := s.relay.From(r)
		if !isServer {
			s.fail(w, r, &api.Error{Kind: api.KindForbidden, Text: "only the servers of a shared cluster may command each other"})
			return
		}
		user := api.Visible(api.Truncate(r.Header.Get(userHeader), maxAuthor))
		caller := Caller{Name: user + "@" + server, From: r.RemoteAddr, Via: "socket of " + server, Node: server, Priority: PriorityOwner, isRelayed: true}
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(responseTimeout))
		local.ServeHTTP(w, withPath(r.WithContext(WithCaller(r.Context(), caller)), strings.TrimPrefix(r.URL.Path, RelayPrefix)))
	})
}
