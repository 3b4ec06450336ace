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

// maxFillID keeps the record of a mirror short.
const maxFillID = 16

// isValidFill refuses Make, because the first primary would then erase the copy.
func isValidFill(c *api.MirrorChange) bool {
	switch f := c.Fill; {
	case c.Make != "":
		return false
	case f.Step == api.FillStepCreate:
		return f.ID != "" && len(f.ID) <= maxFillID && api.Printable(f.ID)
	default:
		return f.Step == api.FillStepPlan || f.Step == api.FillStepErase
	}
}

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
	case (c.Do == api.MirrorFill) != (c.Fill != nil), c.Fill != nil && !isValidFill(c):
		return api.Reply{}, invalidf("the operation fill needs a step: plan, erase, or create with the ID of the plan")
	case c.Fill != nil && !callerOf(ctx).mayActOnBehalf():
		return api.Reply{}, &api.Refusal{
			Rule: "mirror", Text: "only root on a server can fill a disk", Advice: "run the command there, with sudo",
		}
	case !able || s.backend.Snapshot().Quorum == nil:
		return api.Reply{}, errNoQuorum
	}
	return admin.ChangeMirror(ctx, *c)
}
