package subprocess

import (
	"context"
	"log/slog"
	"time"
)

const (
	// steady is how long a helper runs that has no trouble.
	steady = 10 * time.Second
	// maxPause bounds the time without a helper that ends again and again: somebody may wait
	// for it.
	maxPause = 500 * time.Millisecond
	// Lasting is how long somebody waits for a helper before a person should look.
	Lasting = time.Minute
)

// Supervise has a helper run until ctx ends. Life is one run of it, from its start to its end, and
// ends with the context that it gets; the next one follows at once, and after a growing pause
// when it ends again and again. That is told when it begins, and when it is over. Trouble hears of it
// once it is Lasting, at each end, and when it is over.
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
		if troubled = true; time.Since(since) >= Lasting {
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
