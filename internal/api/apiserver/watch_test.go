package apiserver

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"srr/internal/api"
)

// A client that starts to watch after its command must not get the frame that an earlier watcher got.
func TestFirstFrameIsCurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var sequence atomic.Uint64
		w := newWatch(func() api.Snapshot { return api.Snapshot{Sequence: sequence.Load()} })
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go w.run(ctx)
		go w.each(ctx, func(frame) error { return nil })
		synctest.Wait()

		sequence.Add(1)
		_ = w.each(ctx, func(f frame) error {
			if f.sequence != 1 {
				t.Errorf("the first frame has sequence %d, want 1", f.sequence)
			}
			return errors.New("one is enough")
		})
	})
}
