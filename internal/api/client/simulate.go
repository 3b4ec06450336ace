package client

import (
	"context"

	"srr/internal/api"
)

// WhatIf simulates a scenario without affecting the cluster.
func (c *Client) WhatIf(ctx context.Context, q api.WhatIfQuery) (api.WhatIf, error) {
	return Post[api.WhatIf](ctx, c, "what-if", q)
}

// Survives returns the outcome of each single failure.
func (c *Client) Survives(ctx context.Context) (api.Survives, error) {
	return Get[api.Survives](ctx, c, "survives", nil)
}
