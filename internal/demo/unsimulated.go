package demo

import (
	"context"

	"srr/internal/api"
	"srr/internal/console"
)

// unsimulated implements apiserver.Inspector and apiserver.Host, whose answers come from a real host.
type unsimulated struct{}

func (unsimulated) LSDB(context.Context, api.LSDBQuery) ([]api.LSA, error) {
	return nil, console.NotSimulated
}

func (unsimulated) Doctor(context.Context) ([]api.Check, error) { return nil, console.NotSimulated }

func (unsimulated) Status(context.Context, string) (api.Output, error) {
	return api.Output{}, console.NotSimulated
}

func (unsimulated) About(context.Context) (api.About, error) {
	return api.About{}, console.NotSimulated
}

// Simulated actions and checks print nothing.

func (unsimulated) Outputs(context.Context, string, string) ([]api.Output, error) { return nil, nil }

func (unsimulated) CheckRuns(context.Context, string) ([]api.CheckRun, error) { return nil, nil }
