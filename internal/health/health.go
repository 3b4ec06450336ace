// Package health has the checks that need no script (TCP, HTTP(S), DNS,
// ICMP, a command), and the schedule on which they run.
package health

import (
	"context"

	"srr/internal/service"
)

// Result is the outcome of one check.
type Result struct {
	Health service.Health
	Text   string // one line, at most 200 bytes
	// TimedOut is set if the check has ended for lack of a response.
	TimedOut bool
	// NoRoute is set if the result is unknown because this host or a router has no route to the target.
	NoRoute bool
	// HTTPError is the status, 400 or higher, for which an HTTP check reports down; otherwise 0.
	HTTPError int
}

// Check probes a service once. It must return soon after ctx ends; a check that could not run at all returns
// service.Unknown.
type Check interface {
	Check(ctx context.Context) Result
}
