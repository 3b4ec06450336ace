package apiserver

import (
	"context"

	"srr/internal/api"
)

// Fencer is an optional interface of a QuorumAdmin that can switch the power of other nodes.
type Fencer interface {
	// Fence returns when the device has confirmed the new state. An *api.Refusal means that nothing was switched.
	Fence(ctx context.Context, r api.FenceRequest) (api.Reply, error)
}

func (s *Server) fence(ctx context.Context, r *api.FenceRequest) (api.Reply, error) {
	fencer, able := s.quorumAdmin.(Fencer)
	switch {
	case r.Node == "" || !api.Printable(r.Node) || len(r.Node) > api.MaxReason:
		return api.Reply{}, invalidf("name the node")
	case !able || s.backend.Snapshot().Quorum == nil:
		return api.Reply{}, errNoQuorum
	}
	return fencer.Fence(ctx, *r)
}
