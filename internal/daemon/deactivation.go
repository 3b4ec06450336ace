package daemon

import (
	"context"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/config"
)

// awaitDeactivation waits while a service that blocks the next configuration is being deactivated, which
// takes its stop action and node.leave-grace. The change is then applied or refused as usual.
func (d *Daemon) awaitDeactivation(ctx context.Context, next *config.Config) {
	ctx, cancel := context.WithTimeout(ctx, api.DeactivationWait)
	defer cancel()
	var leaving []string
	err := d.inLoop(ctx, func() {
		for _, c := range d.plan(next).Blocked {
			if c.Reason != config.RelatedBlocked && d.core.Deactivating(c.Service) {
				leaving = append(leaving, c.Service)
			}
		}
	})
	for err == nil && len(leaving) > 0 && clock.Pause(ctx, 50*time.Millisecond) {
		err = d.inLoop(ctx, func() {
			leaving = slices.DeleteFunc(leaving, func(name string) bool { return !d.core.Deactivating(name) })
		})
	}
}
