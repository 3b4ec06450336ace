package apiserver

import (
	"context"
	"iter"

	"srr/internal/api"
	"srr/internal/service"
)

// Backend is the node's core as the API needs it. All methods may be called
// from any goroutine; none may wait for the core longer than ctx.
type Backend interface {
	// Snapshot returns the last published state. It never blocks.
	Snapshot() api.Snapshot
	// Do executes a command, or passes it to the core and returns once the core has accepted it. An *api.Refusal means
	// that a rule forbids the command; any other error is a failure.
	Do(ctx context.Context, cmd api.Command) (api.Reply, error)
	// Explain returns the reasons for a unit's placement.
	Explain(ctx context.Context, unit service.Unit) (api.Explain, error)
	// Events yields the retained events, oldest first, and with Follow continues until ctx ends. An error ends the
	// sequence. It must not buffer without bound for a slow consumer.
	Events(ctx context.Context, q api.EventQuery) iter.Seq2[api.Event, error]
}

// Inspector examines the core's environment. Its methods may take seconds.
type Inspector interface {
	LSDB(ctx context.Context, q api.LSDBQuery) ([]api.LSA, error)
	Doctor(ctx context.Context) ([]api.Check, error)
	// Outputs returns the retained outputs of a local service, newest first. An empty primitive selects all.
	Outputs(ctx context.Context, service, primitive string) ([]api.Output, error)
	// Status calls the primitive `status` of a local service now.
	Status(ctx context.Context, service string) (api.Output, error)
}
