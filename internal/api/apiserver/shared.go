package apiserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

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

// SetShared enables the routes of the shared configuration. Call it before Serve.
func (s *Server) SetShared(a SharedAdmin) { s.shared = a }

// maxSharedChange bounds the body of a request for a shared change, in bytes.
const maxSharedChange = 16 << 20

var errNotShared = &api.Refusal{Rule: "not-shared", Text: "this node has no shared configuration"}

// sharedRoute limits the concurrent requests, and parses a query with the known parameters.
func (s *Server) sharedRoute(answer func(*http.Request, url.Values) (any, error), known ...string) http.HandlerFunc {
	return s.Limit(s.drafts, func(r *http.Request) (any, error) {
		q, err := query(r, known...)
		if err != nil {
			return nil, err
		}
		if s.shared == nil {
			return nil, errNotShared
		}
		return answer(r, q)
	})
}

func (s *Server) sharedHistory(r *http.Request, q url.Values) (any, error) {
	limit, err := strconv.Atoi(cmp.Or(q.Get("limit"), "0"))
	if err != nil || limit < 0 {
		return nil, invalidf("limit is a number of revisions")
	}
	return list(s.shared.History(r.Context(), limit))
}

func (s *Server) sharedDocuments(r *http.Request, q url.Values) (any, error) {
	return s.shared.Documents(r.Context(), q.Get("revision"))
}

func (s *Server) sharedDiff(r *http.Request, q url.Values) (any, error) {
	return list(s.shared.Diff(r.Context(), q.Get("from"), q.Get("to")))
}

// backup is audited although it changes nothing, because it hands out secrets.
func (s *Server) backup(r *http.Request, _ url.Values) (any, error) {
	data, err := s.shared.Backup(r.Context())
	s.auditChange(r.Context(), "cluster backup", "", fmt.Sprintf("%d bytes", len(data)), err)
	return api.Backup{Data: data}, err
}

func (s *Server) changeShared(r *http.Request, _ url.Values) (any, error) {
	var c api.SharedChange
	if err := ReadJSON(maxSharedChange, nil, r, &c); err != nil {
		return nil, err
	}
	result, err := s.shared.ChangeShared(r.Context(), callerOf(r.Context()).author(c.OnBehalf), c)
	polling := err == nil && result.Pending && !result.Changed // repeated each second
	if !c.DryRun && !polling {
		s.audit(r.Context(), &c, api.Reply{Text: result.Text}, withoutExcerpts(err))
	}
	return result, err
}

// withoutExcerpts removes the parts of a refusal that may quote a definition. Viewers can read the audit trail.
func withoutExcerpts(err error) error {
	r, refused := errors.AsType[*api.Refusal](err)
	switch {
	case !refused:
		return err
	case r.Rule == "configuration":
		return &api.Refusal{Rule: r.Rule, Text: "the definitions are not valid"}
	}
	return &api.Refusal{Rule: r.Rule, Text: r.Text}
}
