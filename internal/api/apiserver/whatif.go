package apiserver

import (
	"context"
	"errors"
	"net/http"
	"time"

	"srr/internal/api"
)

// Simulator predicts outcomes by running the real decision logic in a simulation that starts from this node's view of
// the cluster. It has no side effects. Its methods may be called from any goroutine, and return soon after ctx ends.
type Simulator interface {
	WhatIf(ctx context.Context, q api.WhatIfQuery) (api.WhatIf, error)
	Survives(ctx context.Context) (api.Survives, error)
}

const (
	// simulateTimeout is how long a simulation may take.
	simulateTimeout = 30 * time.Second
	// maxConfigBytes bounds a what-if request, which may contain a configuration.
	maxConfigBytes = 1 << 20
	maxLine        = 512
)

// SetSimulator enables what-if and survives. Call it before Serve.
func (s *Server) SetSimulator(sim Simulator) { s.simulator = sim }

// ErrBusy is returned by WhatIf and Survives while another simulation runs.
var ErrBusy = errors.New("another simulation is running, try again")

// WhatIf simulates a scenario. Only one simulation runs at a time, because each occupies a CPU for a while.
func (s *Server) WhatIf(ctx context.Context, q api.WhatIfQuery) (api.WhatIf, error) {
	if (q.Line == "") == (q.Config == "") {
		return api.WhatIf{}, invalidf("what-if needs a line or a configuration")
	}
	if len(q.Line) > maxLine || !api.Printable(q.Line) || !api.Printable(q.ConfigFile) {
		return api.WhatIf{}, invalidf("the line must be printable and have at most %d bytes", maxLine)
	}
	return simulate(ctx, s, func(ctx context.Context, sim Simulator) (api.WhatIf, error) { return sim.WhatIf(ctx, q) })
}

// Survives returns the outcome of each single failure.
func (s *Server) Survives(ctx context.Context) (api.Survives, error) {
	return simulate(ctx, s, func(ctx context.Context, sim Simulator) (api.Survives, error) { return sim.Survives(ctx) })
}

func simulate[T any](ctx context.Context, s *Server, ask func(context.Context, Simulator) (T, error)) (answer T, err error) {
	if s.simulator == nil {
		return answer, invalidf("this server does not support simulation")
	}
	select {
	case s.simulating <- struct{}{}:
		defer func() { <-s.simulating }()
	default:
		return answer, ErrBusy
	}
	ctx, cancel := context.WithTimeout(ctx, simulateTimeout)
	defer cancel()
	return ask(ctx, s.simulator)
}

func (s *Server) whatIf(w http.ResponseWriter, r *http.Request) {
	var q api.WhatIfQuery
	if err := ReadJSON(maxConfigBytes, w, r, &q); err != nil {
		s.fail(w, r, err)
		return
	}
	v, err := s.WhatIf(r.Context(), q)
	s.Respond(w, r, v, err)
}

func (s *Server) survives(w http.ResponseWriter, r *http.Request) {
	if _, err := query(r); err != nil {
		s.fail(w, r, err)
		return
	}
	v, err := s.Survives(r.Context())
	s.Respond(w, r, v, err)
}

// Respond sends v as JSON, or the error response if err is not nil.
func (s *Server) Respond(w http.ResponseWriter, r *http.Request, v any, err error) {
	if err != nil {
		s.fail(w, r, err)
		return
	}
	s.respond(w, http.StatusOK, v)
}
