package config

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"srr/internal/service"
)

// Endless is the value of an unlimited timeout.
const Endless time.Duration = math.MaxInt64

// ShortTimeout is a configured timeout that is shorter than the service's own: a database that is slow to flush would
// be killed, and the next node would have to recover it.
type ShortTimeout struct {
	Primitive service.Primitive
	Agent     string        // such as "unit mariadb.service"
	Given     time.Duration // configured by the operator
	Needed    time.Duration // declared by the service
	at        Position
}

func (h *ShortTimeout) Error() string {
	needed := h.Needed.String()
	if h.Needed == Endless {
		needed = "unlimited time"
	}
	return fmt.Sprintf("%s of %s times out after %s, but the %s allows %s", h.Primitive, h.Agent, h.Given, h.kind(), needed)
}

func (h *ShortTimeout) kind() string {
	kind, _, _ := strings.Cut(h.Agent, " ")
	return kind
}

// Hint suggests a fix.
func (h *ShortTimeout) Hint() string {
	return fmt.Sprintf("remove timeouts.%s to use the %s's own timeout", h.Primitive, h.kind())
}

// ShortTimeouts returns the configured timeouts that are too short; none if the service cannot be queried. Any
// stop timeout is accepted, since nothing else ends a program that hangs in a unit without a limit.
func (s *Service) ShortTimeouts(ctx context.Context, prober Prober) (all []*ShortTimeout) {
	own := s.Agent.Traits().Timeouts != nil
	var given []service.Primitive
	for _, p := range []service.Primitive{service.Start, service.Restart} {
		if own && !s.OwnTimeout[p] {
			given = append(given, p)
		}
	}
	if len(given) == 0 {
		return nil
	}
	needed, err := prober.OwnTimeouts(ctx, s.Agent)
	if err != nil {
		return nil
	}
	for _, p := range given {
		if s.Timeout[p] < needed[p] {
			all = append(all, &ShortTimeout{Primitive: p, Agent: s.Agent.Short(), Given: s.Timeout[p], Needed: needed[p]})
		}
	}
	return all
}
