package cli

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"srr/internal/api"
)

// timeoutFlag gives a command that waits for its outcome the flag --timeout.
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

// follow shows each snapshot to see until that says that the wait is over, and returns its error. If the
// stream ends first, over is false and the error says why it has ended.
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
