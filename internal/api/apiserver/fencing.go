package apiserver

import (
	"context"
	"net/http"

	"srr/internal/api"
)

// Fencer is an optional interface of a QuorumAdmin that can switch the power of other nodes.
type Fencer interface {
	// Fence returns when the device has confirmed the new state. An *api.Refusal means that nothing was switched.
	Fence(ctx context.Context, r api.FenceRequest) (api.Reply, error)
}

func (s *Server) fence(w http.ResponseWriter, r *http.Request) {
	var request api.FenceRequest
	err := readJSON(w, r, &request)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	var reply api.Reply
	fencer, able := s.quorumAdmin.(Fencer)
	switch {
	case request.Node == "" || !api.Printable(request.Node) || len(request.Node) > api.MaxReason:
		err = invalidf("name the node")
	case !able || s.backend.Snapshot().Quorum == nil:
		err = errNoQuorum
	default:
		reply, err = fencer.Fence(r.Context(), request)
	}
	s.auditChange(r.Context(), request.CommandLine(), request.OnBehalf, reply.Text, err)
	s.Respond(w, r, reply, err)
}
