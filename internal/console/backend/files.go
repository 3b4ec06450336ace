package backend

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
)

// Configurator edits the services of this node and reads their files.
type Configurator interface {
	apiserver.Editor
	// Text is the file of a service. ErrNotFound: it has none of its own.
	Text(ctx context.Context, service string) (string, error)
	// Versions are earlier texts of a service, newest first.
	Versions(ctx context.Context, service string) ([]Version, error)
}

// Version is an earlier text of a service's file.
type Version struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

// ID names a version of a service.
func (v Version) ID() string { return strconv.FormatInt(v.At.UnixMilli(), 10) }

func (s *Server) text(r *http.Request) (any, error) {
	if s.opt.Configurator == nil {
		return nil, apiserver.ErrNoEdit
	}
	name := r.URL.Query().Get("service")
	text, err := s.opt.Configurator.Text(r.Context(), name)
	return api.File{Service: name, Text: text}, err
}

func (s *Server) versions(r *http.Request) (any, error) {
	if s.opt.Configurator == nil {
		return nil, apiserver.ErrNoEdit
	}
	return s.opt.Configurator.Versions(r.Context(), r.URL.Query().Get("service"))
}
