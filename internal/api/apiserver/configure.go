package apiserver

import (
	"context"
	"net/http"
	"strings"
	"time"

	"srr/internal/api"
)

// Editor changes the services of this node. A text is the file of one service: what stands in
// conf.d/NAME.yaml.
type Editor interface {
	// Check says what the text would change, or with "" the deletion, and what of
	// it is not possible now. A *Refusal lists the mistakes in it.
	Check(ctx context.Context, service, text string) (api.Draft, error)
	// Save makes the text, or with "" the deletion, durable and takes it over. A
	// *Refusal says why not; nothing was changed then.
	Save(ctx context.Context, service, text string) (api.Reply, error)
}

// SetEditor lets callers change services; nil: they may not. To be called before Serve.
func (s *Server) SetEditor(e Editor) { s.editor = e }

// ErrNoEdit is what is answered where services are not changed by the API.
var ErrNoEdit = &api.Refusal{
	Rule: "edit", Text: "editing services is disabled in the console of this node",
	Advice: "set edit: true in the console section of srr.yaml and restart srrd; any administrator can then run any program on this node as root",
}

// maxFile bounds a text as JSON has it, which needs up to six bytes for one.
const maxFile = 512 << 10

// draftTimeout is how long the agents of a draft may be looked at.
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

// ResultOf is what came of a command, for the audit trail.
func ResultOf(reply *api.Reply, err error) string {
	if err != nil {
		return "refused: " + api.Truncate(err.Error(), 300)
	}
	return api.Truncate(accepted+strings.Join(append([]string{reply.Text}, reply.Warnings...), "; "), 600)
}
