package client

import (
	"context"
	"strconv"

	"srr/internal/api"
)

// SharedHistory returns the revisions of the shared configuration, newest first; with a limit above 0, at most that many.
func (c *Client) SharedHistory(ctx context.Context, limit int) ([]api.Revision, error) {
	return Get[[]api.Revision](ctx, c, "shared/history", values("limit", strconv.Itoa(limit)))
}

// SharedDocuments returns the definitions after a revision: a number, a prefix of an ID, or empty for the latest.
func (c *Client) SharedDocuments(ctx context.Context, revision string) (api.Documents, error) {
	return Get[api.Documents](ctx, c, "shared/documents", values("revision", revision))
}

// SharedDiff compares two revisions. Without to, it returns the changes that from has made.
func (c *Client) SharedDiff(ctx context.Context, from, to string) ([]api.DocumentDiff, error) {
	return Get[[]api.DocumentDiff](ctx, c, "shared/diff", values("from", from, "to", to))
}

// ChangeShared changes a shared cluster, or describes the change if it is a dry run.
func (c *Client) ChangeShared(ctx context.Context, change api.SharedChange) (api.SharedResult, error) {
	return Post[api.SharedResult](ctx, c, change.Path(), change)
}

// Backup returns the content of a backup file.
func (c *Client) Backup(ctx context.Context) ([]byte, error) {
	b, err := Get[api.Backup](ctx, c, "shared/backup", nil)
	return b.Data, err
}
