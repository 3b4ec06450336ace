package client

import (
	"context"

	"srr/internal/api"
)

// Check returns the changes that a service definition would make on the node, without applying them.
func (c *Client) Check(ctx context.Context, f api.File) (api.Draft, error) {
	return Post[api.Draft](ctx, c, "drafts", f)
}

// Save stores and applies a service definition on the node.
func (c *Client) Save(ctx context.Context, f api.File) (api.Reply, error) {
	return Post[api.Reply](ctx, c, "services", f)
}
