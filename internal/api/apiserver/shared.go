package apiserver

import (
	"context"

	"srr/internal/api"
)

// SharedAdmin reads and changes the shared configuration. A revision is a number, a prefix of an ID, or empty for the
// latest. Definitions may contain passwords, so all methods are for administrators.
type SharedAdmin interface {
	// History returns the revisions, newest first; with a limit above 0, at most that many.
	History(ctx context.Context, limit int) ([]api.Revision, error)
	// Documents returns the definitions after a revision, sorted by name.
	Documents(ctx context.Context, revision string) (api.Documents, error)
	// Diff compares two revisions. Without to, it returns the changes that from has made.
	Diff(ctx context.Context, from, to string) ([]api.DocumentDiff, error)
	// ChangeShared returns within 50 s. After an *api.Refusal nothing has changed. User is for the history.
	ChangeShared(ctx context.Context, user string, c api.SharedChange) (api.SharedResult, error)
	// Backup returns the content of a backup file.
	Backup(ctx context.Context) ([]byte, error)
}
