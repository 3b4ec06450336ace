package client

import (
	"context"

	"srr/internal/api"
)

// Quorum returns the voters and the leases.
func (c *Client) Quorum(ctx context.Context) (api.Quorum, error) {
	return Get[api.Quorum](ctx, c, "quorum", nil)
}

// ChangeVoters changes the voters, and returns when the change has completed or was abandoned.
func (c *Client) ChangeVoters(ctx context.Context, v api.VoterChange) (api.Reply, error) {
	return c.Send(ctx, &v)
}

// ChangeMirror performs an operation on a mirrored disk.
func (c *Client) ChangeMirror(ctx context.Context, m api.MirrorChange) (api.Reply, error) {
	return c.Send(ctx, &m)
}
