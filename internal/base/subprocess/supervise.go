package subprocess

import (
	"context"
	"log/slog"
	"time"

	"srr/internal/alarm"
)

const (
	// steady is how long a helper must run to count as healthy.
	steady = 10 * time.Second
	// maxPause bounds the restart backoff, since clients may be waiting for the helper.
	maxPause = 500 * time.Millisecond
	// Lasting is how long a helper must keep failing before an operator is alerted.
	Lasting = alarm.ConsoleAfter
)

// Supervise keeps a helper running until ctx ends. run runs it once, and must return when its context ends. It is
// restarted at once, and with a growing backoff if it keeps exiting. The first failure and the recovery are logged.
// trouble is called with true at each exit once the failures have gone on for Lasting, and with false on recovery.
func Supervise(ctx context.Context, name string, log *slog.Logger, trouble func(lasting bool), run func(context.Context) error) {
	pause, troubled, since := time.Duration(0), false, time.Time{}
	for {
		began, had := time.Now(), troubled
		one, end := context.WithCancel(ctx)
		recovered := time.AfterFunc(steady, func() {
			if had {
				log.Info("a helper runs again", "what", name)
				trouble(false)
			}
		})
		err := run(one)
		end()
		recovered.Stop()
		if ctx.Err() != nil {
			return
		}
		if time.Since(began) >= steady {
			pause, troubled = 0, false
		}
		if !troubled {
			log.Warn("a helper process exited; restarting it", "what", name, "err", err)
			since = time.Now()
		}
		troubled = true
		if time.Since(since) >= Lasting {
			trouble(true)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		pause = min(max(2*pause, 10*time.Millisecond), maxPause)
	}
}
