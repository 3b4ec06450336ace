package cli

import (
	"context"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
)

// The times count from the end of a move.
const (
	// convergeWithin is how long an address may be silent, while the routers converge.
	convergeWithin = 10 * time.Second
	// trialWithin, plus the tolerance, is how long the target takes to give a silent service back.
	trialWithin = 15 * time.Second
	// probedWithin, plus the tolerance, is how long a command waits for a probe. No standby may be able to send one.
	probedWithin = 30 * time.Second
)

// responseWait names the services that no standby has reached on their new nodes yet. An error ends the wait.
type responseWait func(s *api.Snapshot, waited time.Duration) (pending string, err error)

// awaitResponses waits until the standbys reach the services that have moved. It polls, since an idle node sends no
// snapshots. over is false if srrd could not be asked.
func (a *app) awaitResponses(ctx context.Context, unverified responseWait) (over bool, err error) {
	for began := time.Now(); ; clock.Pause(ctx, 100*time.Millisecond) {
		s, err := a.client.Snapshot(ctx)
		if err != nil {
			return false, err
		}
		pending, err := unverified(&s, time.Since(began))
		if pending == "" || err != nil {
			return true, err
		}
		if time.Since(began) >= probedWithin+toleranceOf(&s) {
			a.warnUnverified(pending)
			return true, nil
		}
	}
}

func (a *app) warnUnverified(services string) {
	a.printError("warning: %s has not responded to a standby yet, so the move is not verified from outside", services)
}

func toleranceOf(s *api.Snapshot) time.Duration {
	return time.Duration(s.ToleranceSeconds * float64(time.Second))
}
