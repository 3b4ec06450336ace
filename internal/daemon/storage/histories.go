package storage

import (
	"context"
	"errors"
	"time"

	"srr/internal/daemon/quorum"
	"srr/internal/lease"
	"srr/internal/mirror"
)

// setAsideTimeout bounds one attempt. The next tick begins another.
const setAsideTimeout = 30 * time.Second

// prepareMerge sets the replicas of the other server aside if both have continued alone, and then lets the voters merge
// the two histories. It is called in the loop.
func (st *Storage) prepareMerge() {
	h := st.quorum.History()
	if !h.Survives || !st.merging.CompareAndSwap(false, true) {
		return
	}
	services := mirroredBy(st.host.Config().Services)
	go func() {
		defer st.merging.Store(false)
		ctx, cancel := context.WithTimeout(context.Background(), setAsideTimeout)
		defer cancel()
		for _, service := range services {
			if err := st.setAside(ctx, service, mirror.Change{Node: h.Rival, Losses: h.Recoveries}); err != nil {
				st.host.Log.Warn("the replica of the other history is not set aside yet", "service", service, "node", h.Rival, "err", err)
				return
			}
		}
		_, _ = st.quorum.Begin(ctx, func(_ time.Duration, m *lease.Manager) (quorum.Poll, error) { // the next tick repeats it
			if m.History() == h {
				m.AllowMerge()
			}
			return func(time.Duration) bool { return true }, nil
		})
	}()
}

func (st *Storage) setAside(ctx context.Context, service string, change mirror.Change) error {
	if s := st.client.State(st.id(service)); s.Used != 0 || s.Resyncing != 0 {
		return st.client.Change(ctx, st.id(service), change)
	}
	err := st.amend(ctx, service, func(v lease.Value) (string, error) {
		r, err := mirror.Parse(mirrorData(v))
		if err == nil {
			err = change.Make(&r)
		}
		return r.String(), err
	})
	if errors.Is(err, mirror.ErrNotCreated) {
		return nil
	}
	return err
}
