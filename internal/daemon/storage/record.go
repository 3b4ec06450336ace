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
	v, err := st.read(ctx, id)
	if err != nil {
		return nil
	}
	return (&status.Disk{Data: mirrorData(v), Heard: true}).View("")
}

// read asks a majority of the voters for the value of a key.
func (st *Storage) read(ctx context.Context, key string) (lease.Value, error) {
	var v lease.Value
	var known bool
	done, err := st.quorum.Begin(ctx, func(now time.Duration, m *lease.Manager) (quorum.Poll, error) {
		poll := m.Read(now, readTimeout, key)
		return func(now time.Duration) (done bool) {
			v, known, done = poll(now)
			return done
		}, nil
	})
	if err != nil {
		return lease.Value{}, err
	}
	select {
	case <-done:
	case <-ctx.Done():
		return lease.Value{}, ctx.Err()
	}
	if !known {
		return v, lease.ErrNoQuorum
	}
	return v, nil
}
