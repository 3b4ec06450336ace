package daemon

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/base/clock"
)

func TestDeadlockIsDetectedOnlyWithoutResets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, alive = 10 * time.Second, time.Minute
		var w deadlockDetector
		w.reset(limit)
		loop, block := context.WithTimeout(t.Context(), alive)
		defer block()
		go func() {
			for range clock.Every(loop, time.Second) {
				w.reset(limit)
			}
		}()
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		detected := w.wait(ctx)
		if took := time.Since(began) - alive; !detected || took < limit-time.Second || took > limit+time.Second {
			t.Errorf("detected: %t, %v after the loop blocked", detected, took)
		}
		w.reset(limit)
		if w.wait(loop) {
			t.Error("a deadlock after the loop has ended")
		}
	})
}
