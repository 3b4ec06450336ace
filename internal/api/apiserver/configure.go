package apiserver

import (
	"context"
	"net/http"
	"strings"
	"time"

	"srr/internal/api"
)

// Editor changes the service definitions of this node. A text is the content of conf.d/NAME.yaml; an empty text deletes
// the service.
type Editor interface {
	// Check returns the changes that the text would make, and which of them are blocked now. An *api.Refusal lists the
	// errors in the text.
	Check(ctx context.Context, service, text string) (api.Draft, error)
	// Save stores the text durably and applies it. After an *api.Refusal, nothing has changed.
	Save(ctx context.Context, service, text string) (api.Reply, error)
}

// SetEditor lets callers change services; nil forbids it. Call it before Serve.
func (s *Server) SetEditor(e Editor) { s.editor = e }

// ErrNoEdit is the refusal of a node on which editing is disabled.
var ErrNoEdit = &api.Refusal{
	Rule: "edit", Text: "editing services is disabled in the console of this node",
	Advice: "set edit: true in the console section of srr.yaml and restart srrd; any administrator can then run any program on this node as root",
}

// maxFile bounds a JSON-encoded definition, in which one byte may take up to six.
const maxFile = 512 << 10

// draftTimeout bounds the examination of a draft's agents.
const draftTimeout = 50 * time.Second

func (s *Server) readFile(r *http.Request) (f api.File, err error) {
	if s.editor == nil {
		return f, ErrNoEdit
	}
	return f, ReadJSON(maxFile, nil, r, &f)
}

func (s *Server) check(r *http.Request) (any, error) {
	f, err := s.readFile(r)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), draftTimeout)
	defer cancel()
	return s.editor.Check(ctx, f.Service, f.Text)
}

func (s *Server) save(r *http.Request) (any, error) {
	f, err := s.readFile(r)
	if err != nil {
		return nil, err
	}
	reply, err := s.editor.Save(r.Context(), f.Service, f.Text)
	verb := "configure "
	if f.Text == "" {
		verb = "delete "
	}
	s.Record(r.Context(), AuditEntry{What: verb + api.Truncate(f.Service, 64), Service: api.Truncate(f.Service, 64), Result: ResultOf(&reply, err)})
	return reply, err
}

// ResultOf formats the result of a command for the audit trail.
func ResultOf(reply *api.Reply, err error) string {
	if err != nil {
		return "refused: " + api.Truncate(err.Error(), 300)
	}
	return api.Truncate(accepted+strings.Join(append([]string{reply.Text}, reply.Warnings...), "; "), 600)
}
