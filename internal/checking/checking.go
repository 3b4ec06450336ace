// Package checking has the checks that need no script (TCP, HTTP(S), DNS,
// ICMP, a command), and the schedule on which they run.
package checking

import (
	"context"

	"srr/internal/service"
)

// Result is the outcome of one check.
type Result struct {
	Health service.Health
	Text   string // one line, at most 200 bytes
}

// Check probes a service once. It must return soon after ctx ends; a check that could not run at all returns
// service.Unknown.
type Check interface {
	Check(ctx context.Context) Result
}
