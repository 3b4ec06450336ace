package apiserver

import (
	"context"
	"errors"
	"net/http"
	"time"

	"srr/internal/api"
)

// Simulator says what would happen. It continues the cluster as this node knows
// it in a simulation, on the core that decides, and touches nothing. Its methods
// may be called from any goroutine, and end soon after ctx does.
type Simulator interface {
	WhatIf(ctx context.Context, q api.WhatIfQuery) (api.WhatIf, error)
	Survives(ctx context.Context) (api.Survives, error)
}

const (
	// simulateTimeout is how long a simulation may take.
	simulateTimeout = 30 * time.Second
	// maxConfigBytes is how long a configuration may be that is asked about.
	maxConfigBytes = 1 << 20
	maxLine        = 512
)

// SetSimulator lets the server answer what-if and survives. To be called before Serve.
func (s *Server) SetSimulator(sim Simulator) { s.simulator = sim }

// ErrBusy is what WhatIf and Survives return while another simulation runs.
var ErrBusy = errors.New("another simulation is running, try again")

// WhatIf says what would happen. One question is answered at a time: each takes a
// processor for a while.
func (s *Server) WhatIf(ctx context.Context, q api.WhatIfQuery) (api.WhatIf, error) {
	if (q.Line == "") == (q.Config == "") {
		return api.WhatIf{}, invalidf("what-if needs a line or a configuration")
	}
	if len(q.Line) > maxLine || !api.Printable(q.Line) || !api.Printable(q.ConfigFile) {
		return api.WhatIf{}, invalidf("the line must be printable and have at most %d bytes", maxLine)
	}
	return simulate(ctx, s, func(ctx context.Context, sim Simulator) (api.WhatIf, error) { return sim.WhatIf(ctx, q) })
}

// Survives says what each single failure would do.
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

// Respond sends a value, or says why there is none.
func (s *Server) Respond(w http.ResponseWriter, r *http.Request, v any, err error) {
	if err != nil {
		s.fail(w, r, err)
		return
	}
	s.respond(w, http.StatusOK, v)
}
