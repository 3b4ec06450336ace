package storage

import (
	"context"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/quorum"
	"srr/internal/lease"
	"srr/internal/status"
)

// readTimeout is how long ReadRecord waits for a majority.
const readTimeout = 2 * time.Second

// ReadRecord asks the voters for their record of a mirror, which this node need not have. It returns nil if no majority
// responds.
func (st *Storage) ReadRecord(ctx context.Context, id string) *api.Mirror {
	if !st.quorum.Enabled() {
		return nil
	}
	var disk *status.Disk
	done, err := st.quorum.Begin(ctx, func(now time.Duration, m *lease.Manager) (quorum.Poll, error) {
		poll := m.Read(now, readTimeout, id)
		return func(now time.Duration) bool {
			v, known, done := poll(now)
			if known {
				disk = &status.Disk{Data: mirrorData(v), Heard: true}
			}
			return done
		}, nil
	})
	if err != nil {
		return nil
	}
	select {
	case <-done:
		return disk.View("")
	case <-ctx.Done():
		return nil
	}
}
