package config

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"srr/internal/service"
)

// Endless is the time-out of who has none.
const Endless time.Duration = math.MaxInt64

// ShortTimeout is a time-out of the operator that is shorter than what the service says it needs:
// a database that takes long to write everything down is killed, and the next node has to
// recover it.
type ShortTimeout struct {
	Primitive service.Primitive
	Agent     string        // such as "unit mariadb.service"
	Given     time.Duration // by the operator
	Needed    time.Duration // says the service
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

// Hint is the way out.
func (h *ShortTimeout) Hint() string {
	return fmt.Sprintf("remove timeouts.%s to use the %s's own timeout", h.Primitive, h.kind())
}

// ShortTimeouts looks for such time-outs. What cannot be asked says nothing.
func (s *Service) ShortTimeouts(ctx context.Context, prober Prober) (all []*ShortTimeout) {
	own := s.Agent.Traits().Timeouts != nil
	var given []service.Primitive
	for _, p := range []service.Primitive{service.Start, service.Stop, service.Restart} {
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
