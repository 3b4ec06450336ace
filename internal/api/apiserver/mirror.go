package apiserver

import (
	"context"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/api/command"
)

// MirrorAdmin changes mirrored disks.
type MirrorAdmin interface {
	// ChangeMirror returns when the voters have stored the change. An *api.Refusal says why they have not.
	ChangeMirror(ctx context.Context, c api.MirrorChange) (api.Reply, error)
}

const maxFollowerSeconds = 30 * 24 * 3600

func (s *Server) changeMirror(ctx context.Context, c *api.MirrorChange) (api.Reply, error) {
	admin, able := s.quorumAdmin.(MirrorAdmin)
	switch operations := command.MirrorOperations(); {
	case !slices.Contains(operations, c.Do):
		return api.Reply{}, invalidf("do is one of %s", strings.Join(operations, ", "))
	case !api.Printable(c.Service) || !api.Printable(c.Node) || !api.Printable(c.Make) || !api.Printable(c.Keep) || c.Service == "" || len(c.Make) > 16:
		return api.Reply{}, invalidf("name the service, and the node of the replica")
	case c.EverySeconds < 0 || c.MaxAgeSeconds < 0 || max(c.EverySeconds, c.MaxAgeSeconds) > maxFollowerSeconds:
		return api.Reply{}, invalidf("the interval and the maximum age of a follower's points are at most 30 days")
	case c.SizeBytes < 0:
		return api.Reply{}, invalidf("size_bytes is negative")
	case c.Do == api.MirrorRestore && !callerOf(ctx).mayActOnBehalf():
		return api.Reply{}, &api.Refusal{
			Rule: "mirror", Text: "only root on a server can consent to a restore", Advice: "run the command there, with sudo",
		}
	case !able || s.backend.Snapshot().Quorum == nil:
		return api.Reply{}, errNoQuorum
	}
	return admin.ChangeMirror(ctx, *c)
}
