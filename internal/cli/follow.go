package cli

import (
	"context"
	"errors"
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

// follow passes each snapshot to the callback until that reports the wait as over, and returns its error. If the stream
// ends first, over is false and the error gives the reason.
func follow(snapshots iter.Seq2[api.Snapshot, error], observe func(*api.Snapshot) (over bool, err error)) (over bool, err error) {
	for s, err := range snapshots {
		if err != nil {
			return false, err
		}
		if over, err := observe(&s); over {
			return true, err
		}
	}
	return false, errors.New("srrd closed the stream")
}
