package apiserver

import (
	"context"
	"net/http"

	"srr/internal/api"
)

// Host reports the node's versions, certificates, timers and check history. Its methods may take seconds.
type Host interface {
	About(ctx context.Context) (api.About, error)
	// CheckRuns returns the recent check results of a local service, newest first.
	CheckRuns(ctx context.Context, service string) ([]api.CheckRun, error)
}

// SetHost enables About and CheckRuns. Call it before Serve.
func (s *Server) SetHost(h Host) { s.host = h }

// About returns the node's versions, certificates and timers.
func (s *Server) About(ctx context.Context) (api.About, error) {
	if s.host == nil {
		return api.About{}, invalidf("this server has no information about its host")
	}
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	return s.host.About(ctx)
}

// CheckRuns returns the recent check results of a local service, newest first.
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
