package console

import (
	"context"
	"time"

	"srr/internal/api"
	"srr/internal/console/backend"
)

const (
	// maxSlowRequests bounds the concurrent slow requests of viewers, and separately those of operators.
	maxSlowRequests = 4
	// slowRequestTimeout bounds one slow request.
	slowRequestTimeout = 50 * time.Second
)

// limited runs a slow request within the concurrency limit. Excess requests queue for a limited time.
func limited[T any](s *Server, v *visit, question func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(v.ctx, slowRequestTimeout)
	defer cancel()
	places := s.slowRequests[backend.CallerOf(v.user, "").Priority]
	select {
	case places <- struct{}{}:
		defer func() { <-places }()
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
	return question(withRetry(ctx))
}

// collect reads the events that a query selects, oldest first.
func (s *Server) collect(v *visit, q api.EventQuery) ([]api.Event, error) {
	return limited(s, v, func(ctx context.Context) ([]api.Event, error) {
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
