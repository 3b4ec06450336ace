package client

import (
	"context"

	"srr/internal/api"
)

// NewLogin creates a login token.
func (c *Client) NewLogin(ctx context.Context, r api.LoginRequest) (api.LoginToken, error) {
	return Post[api.LoginToken](ctx, c, "logins", r)
}

// Logins returns the unused tokens and the sessions.
func (c *Client) Logins(ctx context.Context) ([]api.Login, error) {
	return Get[[]api.Login](ctx, c, "logins", nil)
}

// EndLogins revokes all tokens and sessions of a user.
func (c *Client) EndLogins(ctx context.Context, r api.LoginEnd) (api.Reply, error) {
	return Post[api.Reply](ctx, c, "end-logins", r)
}
