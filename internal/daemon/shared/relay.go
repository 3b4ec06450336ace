package shared

import (
	"net/http"

	"srr/internal/api"
	"srr/internal/transport/members"
)

// To implements apiserver.Relay.
func (s *Shared) To(n *api.Node) (http.RoundTripper, error) {
	v := s.view()
	there := "run the command on " + n.Title()
	switch {
	case v == nil:
		return nil, &api.Refusal{
			Rule: "not-shared", Text: "only the servers of a shared cluster take commands from each other", Advice: there + ", or through a web console with --server and --on",
		}
	case v.Removed:
		return nil, &api.Refusal{Rule: "removed", Text: "this node is no longer a member of the cluster", Advice: there}
	}
	ports := s.servers().Of(n.Name).On(members.PeerPort)
	if len(ports) == 0 {
		return nil, &api.Refusal{Rule: "no-member", Text: n.Title() + " is not a server of this cluster"}
	}
	return ports[0].Transport(s.host.Sockets, ports[0].TLS(s.opt.Identity)), nil
}

// From implements apiserver.Relay. The certificate of a removed server or of a witness does not pass.
func (s *Shared) From(r *http.Request) (server string, ok bool) {
	server, isNode := s.opt.Identity.Node(*r.TLS)
	v := s.view()
	if !isNode || v == nil || v.Removed {
		return "", false
	}
	return server, len(s.servers().Of(server)) > 0
}
