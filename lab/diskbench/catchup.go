package diskbench

import (
	"context"
	"fmt"
	"io"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/follower"
)

// catchUpRows is the name that selects the table of what it costs a follower to catch up.
const catchUpRows = "backlog"

// The goals.
const (
	mostReads      = 4.0 // times the changed data
	mostBacklogMiB = 64  // for each TiB
)

// measureCatchUp prints that table. It counts bytes and virtual time, so the load of the machine does not matter.
func (b *bed) measureCatchUp(ctx context.Context) error {
	const stride = 1 << 20
	f := b.followed(catchUpRows)
	blocks := small.size / stride
	scatter := fmt.Sprintf("--rw=write:%d --bs=4k --refill_buffers --end_fsync=1 --number_ios=%d", stride-mirror.BlockSize, blocks)
	trim := func() error { return f.job(ctx, "--rw=trim --bs=16m") }
	var restart, total, away, most int64
	var outage time.Duration
	err := inOrder(
		trim,
		func() error {
			return f.run(ctx, remote, "truncate", "-r", f.path(device{srr, small, standby}), f.device)
		},
		func() error { return f.follow(ctx) },
		func() error { return f.home.End(ctx) },
		func() error { return f.job(ctx, scatter) },
		func() error { return f.start(ctx) },
		func() (err error) { restart, err = f.bytesRead(ctx); return err },
		trim,
		func() error { return f.awaitPoint(ctx) },
		func() (err error) { total, err = f.bytesRead(ctx); return err },
		func() error { return f.unfollow(ctx) },
		func() (err error) { outage, err = pointAfterOutage(); return err },
		func() (err error) { away, most, err = backlogMemory(); return err },
	)
	if err != nil {
		return fmt.Errorf("measure the follower's catch-up: %w", err)
	}
	printGoalHead(b.Out, "a follower catches up")
	printReads(b.Out, "read after its restart", restart, blocks*mirror.BlockSize)
	printReads(b.Out, "read after a TRIM", total-restart, blocks*mirror.BlockSize)
	printGoal(b.Out, "point after an outage", outage.Round(time.Second).String(), "within "+outageLength.String(), outage <= outageLength)
	printMemory(b.Out, "backlog of 1 TiB, outage", away)
	printMemory(b.Out, "the same, in the next round", most)
	fmt.Fprintln(b.Out)
	return nil
}

func printMemory(out io.Writer, name string, bytes int64) {
	printGoal(out, name, fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)), fmt.Sprint(mostBacklogMiB, " MiB"), bytes <= mostBacklogMiB<<20)
}

func printReads(out io.Writer, name string, read, changed int64) {
	ratio := float64(read) / float64(changed)
	value := fmt.Sprintf("%.1f MiB, %.1f times the changes", float64(read)/(1<<20), ratio)
	printGoal(out, name, value, fmt.Sprint(mostReads, " times"), ratio <= mostReads)
}

func (f *followed) job(ctx context.Context, job string) error {
	_, err := f.fio(ctx, srr, small, job)
	return err
}

// bytesRead returns the most that both sides together have read since the follower's start. Each reads a sent or a compared byte
// once. A zeroed one counts as compared, and the follower reads it twice.
func (f *followed) bytesRead(ctx context.Context) (int64, error) {
	s, err := f.home.Send(ctx, follower.Request{Verb: follower.VerbStatus})
	return 2 * (s.ReceivedBytes + s.ComparedBytes), err
}
