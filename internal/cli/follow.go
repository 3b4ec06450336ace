package cli

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

// timeoutFlag adds --timeout to a command that waits for its outcome.
func timeoutFlag(cmd *cobra.Command) *string {
	timeout := cmd.Flags().String("timeout", "0s", "maximum `DURATION` to wait; 0s means no limit")
	_ = cmd.RegisterFlagCompletionFunc("timeout", cobra.NoFileCompletions)
	return timeout
}

// withLimit is context.WithTimeout, where 0 means no limit.
func withLimit(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if limit == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, limit)
}

// watcher opens a stream of snapshots.
type watcher func(context.Context) iter.Seq2[api.Snapshot, error]

// observer takes the snapshot that is current at a time since the start of a wait. An error means that the awaited has failed.
type observer func(s *api.Snapshot, now time.Duration) (over bool, err error)

// errTimedOut ends a wait whose --timeout has expired.
var errTimedOut = errors.New("timed out")

// observeEvery lets an observer's limits expire while an idle node sends no snapshots.
const observeEvery = 250 * time.Millisecond

// follow is the one loop that waits for an outcome in the snapshots. If it is interrupted or loses srrd, it fails, so that no reboot
// follows, and says what continues.
func follow(ctx context.Context, watch watcher, continues string, observe observer) error {
	streaming, cancel := context.WithCancel(ctx)
	defer cancel()
	snapshots, ended := make(chan *api.Snapshot), make(chan error, 1)
	go func() { ended <- forward(streaming, watch, snapshots) }()
	var s *api.Snapshot
	for began := time.Now(); ; {
		select {
		case s = <-snapshots:
		case <-time.After(observeEvery):
		case err := <-ended:
			return endOfStream(ctx, err, continues)
		}
		if s == nil {
			continue
		}
		if over, err := observe(s, time.Since(began)); over {
			return err
		}
	}
}

func forward(ctx context.Context, watch watcher, to chan<- *api.Snapshot) error {
	for s, err := range watch(ctx) {
		if err != nil {
			return err
		}
		select {
		case to <- &s:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return errors.New("srrd closed the stream")
}

func endOfStream(ctx context.Context, cause error, continues string) error {
	switch ctx.Err() {
	case context.DeadlineExceeded:
		return errTimedOut
	case nil:
		return fmt.Errorf("%s, but its progress can no longer be followed: %w", continues, cause)
	}
	return errors.New("interrupted; " + continues)
}
