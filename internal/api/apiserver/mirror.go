package apiserver

import (
	"context"
	"net/http"
	"slices"

	"srr/internal/api"
)

// MirrorAdmin changes mirrored disks.
type MirrorAdmin interface {
	// ChangeMirror returns when the voters have stored the change. An *api.Refusal says why they have not.
	ChangeMirror(ctx context.Context, c api.MirrorChange) (api.Reply, error)
}

func (s *Server) changeMirror(w http.ResponseWriter, r *http.Request) {
	var c api.MirrorChange
	err := readJSON(w, r, &c)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	var reply api.Reply
	m, able := s.quorumAdmin.(MirrorAdmin)
	switch {
	case !slices.Contains([]string{api.MirrorCreate, api.MirrorAdd, api.MirrorAccept, api.MirrorDiscard, api.MirrorRemove, api.MirrorUpgrade, api.MirrorGrow, api.MirrorVerify, api.MirrorStopVerify}, c.Do):
		err = invalidf("do is create, add, accept, discard, remove, upgrade, grow, verify or stop-verify")
	case !api.Printable(c.Service) || !api.Printable(c.Node) || !api.Printable(c.Make) || !api.Printable(c.Keep) || c.Service == "" || len(c.Make) > 16:
		err = invalidf("name the service, and the node of the replica")
	case c.SizeBytes < 0:
		err = invalidf("size_bytes is negative")
	case !able || s.backend.Snapshot().Quorum == nil:
		err = errNoQuorum
	default:
		reply, err = m.ChangeMirror(r.Context(), c)
	}
	s.auditChange(r.Context(), c.CommandLine(), c.OnBehalf, reply.Text, err)
	s.Respond(w, r, reply, err)
}
