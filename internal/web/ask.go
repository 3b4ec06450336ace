package web

import (
	"context"
	"time"

	"srr/internal/api"
	"srr/internal/console"
)

const (
	// maxQuestions bounds the concurrent slow requests of viewers, and separately those of operators.
	maxQuestions = 4
	// questionTimeout bounds one slow request.
	questionTimeout = 50 * time.Second
)

// ask runs a slow request within the concurrency limit. Excess requests queue for a limited time.
func ask[T any](s *Server, v *visit, question func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(v.ctx, questionTimeout)
	defer cancel()
	places := s.questions[console.CallerOf(v.user, "").Priority]
	select {
	case places <- struct{}{}:
		defer func() { <-places }()
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
	return question(patient(ctx))
}

// collect reads the events that a query selects, oldest first.
func (s *Server) collect(v *visit, q api.EventQuery) ([]api.Event, error) {
	return ask(s, v, func(ctx context.Context) ([]api.Event, error) {
		var out []api.Event
		for e, err := range s.srrd.Events(ctx, q) {
			if err != nil {
				return out, err
			}
			out = append(out, e)
		}
		return out, nil
	})
}
