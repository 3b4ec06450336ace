package preflight

import (
	"context"
	"time"

	"srr/internal/base/clock"
	"srr/internal/medium"
	"srr/internal/node"
)

// reportLag puts the reports of all nodes between two of srrd's heartbeats, which come at whole seconds.
// Each heartbeat that follows a new record compares all routes again.
const reportLag = 200 * time.Millisecond

// Report sends a node.Report every medium.ReportEvery until ctx ends. All nodes do so at the same time of
// the wall clock, so that a receiver rebuilds its snapshot once for all of them.
func Report(ctx context.Context, send func(node.Input)) {
	for range clock.Every(ctx, medium.ReportEvery) {
		if clock.Pause(ctx, reportLag) {
			send(node.Report{})
		}
	}
}
