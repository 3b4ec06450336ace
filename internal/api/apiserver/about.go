package apiserver

import (
	"context"
	"net/http"

	"srr/internal/api"
)

// Host knows what a node is made of, and what its checks said. Its answers may take
// seconds.
type Host interface {
	About(ctx context.Context) (api.About, error)
	// CheckRuns are the last ones of a local service, newest first.
	CheckRuns(ctx context.Context, service string) ([]api.CheckRun, error)
}

// SetHost lets the server say what the node is made of. To be called before Serve.
func (s *Server) SetHost(h Host) { s.host = h }

// About is what this node is made of.
func (s *Server) About(ctx context.Context) (api.About, error) {
	if s.host == nil {
		return api.About{}, invalidf("this server has no information about its host")
	}
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	return s.host.About(ctx)
}

// CheckRuns are what the checks of a service of this node said lately, newest first.
func (s *Server) CheckRuns(ctx context.Context, service string) ([]api.CheckRun, error) {
	if s.host == nil {
		return nil, invalidf("this server has no information about its host")
	}
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	return s.host.CheckRuns(ctx, service)
}

func (s *Server) checks(r *http.Request) (any, error) {
	v, err := query(r, "service")
	if err != nil {
		return nil, err
	}
	return list(s.CheckRuns(r.Context(), v.Get("service")))
}

func (s *Server) about(r *http.Request) (any, error) {
	if _, err := query(r); err != nil {
		return nil, err
	}
	return s.About(r.Context())
}
