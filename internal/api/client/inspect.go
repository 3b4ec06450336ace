package client

import (
	"context"
	"net/url"
	"time"

	"srr/internal/api"
)

// About returns the node's versions, certificates and timers.
func (c *Client) About(ctx context.Context) (api.About, error) {
	return Get[api.About](ctx, c, "about", nil)
}

// CheckRuns returns the recent check results of a service on the node.
func (c *Client) CheckRuns(ctx context.Context, service string) ([]api.CheckRun, error) {
	return Get[[]api.CheckRun](ctx, c, "checks", values("service", service))
}

// Past returns the state at an earlier time according to the node's journal.
func (c *Client) Past(ctx context.Context, at time.Time) (api.Past, error) {
	return Get[api.Past](ctx, c, "past", url.Values{"at": {at.Format(time.RFC3339Nano)}})
}
