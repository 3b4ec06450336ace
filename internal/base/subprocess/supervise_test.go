package subprocess

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// TestSupervise: a helper is restarted at once. One that keeps exiting costs little, is logged once, and is still
// restarted promptly.
func TestSupervise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		ctx, cancel := context.WithCancel(t.Context())
		lives, last := 0, time.Now()
		var pauses []time.Duration
		Supervise(ctx, "test", slog.New(slog.NewTextHandler(&log, nil)), func(bool) {}, func(one context.Context) error {
			pauses = append(pauses, time.Since(last))
			lives++
			switch lives {
			case 1, 102: // these two runs are healthy
				time.Sleep(time.Hour)
			case 103:
				cancel()
				<-one.Done()
			}
			last = time.Now()
			return errors.New("it broke")
		})
		if pauses[1] != 0 || pauses[2] == 0 || pauses[101] != maxPause || pauses[102] != 0 {
			t.Errorf("%v", pauses)
		}
		if n := strings.Count(log.String(), "exited"); n != 2 || strings.Count(log.String(), "runs again") != 1 {
			t.Error(log.String())
		}
	})
}

// TestLastingTrouble: trouble is reported after a minute of exits, and ends when a helper runs steadily.
func TestLastingTrouble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		began, first, over := time.Now(), time.Duration(0), time.Duration(0)
		mended := 5 * time.Minute
		Supervise(ctx, "test", slog.New(slog.DiscardHandler), func(lasting bool) {
			switch at := time.Since(began); {
			case !lasting:
				over = at
				cancel()
			case first == 0:
				first = at
			}
		}, func(one context.Context) error {
			if time.Since(began) > mended {
				<-one.Done()
			}
			return errors.New("it broke")
		})
		if first < Lasting || first > Lasting+maxPause || over < mended+steady || over > mended+steady+maxPause {
			t.Errorf("told after %s, over after %s", first, over)
		}
	})
}
