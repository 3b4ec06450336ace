package diskbench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sync/errgroup"

	"srr/internal/api"
	"srr/internal/mirror"
	"srr/internal/mirror/follower"
	"srr/lab"
	"srr/lab/poll"
)

// followerRows is the name that selects the table of the follower.
const followerRows = "follower"

// remote is the host of the follower, 40 ms and 100 Mbit/s beyond the gateway.
const remote, gateway = "dr", "r1"

// The goals.
const (
	leastCommits = 0.9
	oldestPoint  = 30 * time.Second
	mostOverhead = 2.0 // percent of the disk
)

// followTime is that of each run of fio. It includes at least two rounds of the follower.
const followTime = 2*mirror.DefaultEvery + 5*time.Second

// followed is the small disk with a follower.
type followed struct {
	*bed
	home    follower.Home
	device  string
	history string
}

// followed returns a follower whose files are named after its table.
func (b *bed) followed(table string) *followed {
	path := filepath.Join(b.dir, table)
	return &followed{bed: b, home: follower.Home{Dir: path, Name: small.name}, device: path + ".device", history: path + ".history"}
}

// measureFollower prints the table of the follower.
func (b *bed) measureFollower(ctx context.Context) error {
	f := b.followed(followerRows)
	if err := b.run(ctx, gateway, strings.Fields("tc qdisc add dev wan root tbf rate 100mbit burst 128k latency 40ms")...); err != nil {
		return err
	}
	overhead, err := f.failBack(ctx)
	if err != nil {
		return fmt.Errorf("measure the failback: %w", err)
	}
	var oldest time.Duration
	rounds := make([]rates, b.Rounds)
	for i := range rounds {
		var age time.Duration
		rounds[i], age, err = f.commits(ctx)
		if err != nil {
			return fmt.Errorf("measure commits with a follower: %w", err)
		}
		oldest = max(oldest, age)
	}
	printFollower(b.Out, medians(rounds), oldest, overhead)
	return nil
}

func printGoalHead(out io.Writer, title string) {
	printGoal(out, title, "result", "goal", true)
	fmt.Fprintln(out, "|---|---|---|")
}

func printGoal(out io.Writer, name, value, goal string, isMet bool) {
	if !isMet {
		goal += ": missed"
	}
	fmt.Fprintf(out, "| %-27s | %-36s | %-20s |\n", name, value, goal)
}

func printFollower(out io.Writer, commits rates, oldest time.Duration, overhead int64) {
	printGoalHead(out, "with a follower")
	ratio := commits[srr] / commits[floor]
	printGoal(out, "commits", fmt.Sprintf("%.0f/s, %.2f of %.0f/s without", commits[srr], ratio, commits[floor]), fmt.Sprint(leastCommits), ratio >= leastCommits)
	printGoal(out, "greatest age of the point", fmt.Sprintf("%.1f s", oldest.Seconds()), "under "+oldestPoint.String(), oldest < oldestPoint)
	percent := 100 * float64(overhead) / float64(small.size)
	printGoal(out, "failback beyond the changes", fmt.Sprintf("%.1f MiB, %.2f %% of the disk", float64(overhead)/(1<<20), percent),
		fmt.Sprint("under ", mostOverhead, " %"), percent < mostOverhead)
	fmt.Fprintln(out)
}

// failBack lets a former replica follow, after one block in a hundred has changed. It returns the bytes on the link,
// in both directions and with all headers, beyond those blocks.
func (f *followed) failBack(ctx context.Context) (overhead int64, err error) {
	const stride = 100 * mirror.BlockSize
	changes := small.size / stride
	var before, after int64
	err = inOrder(
		func() error { return f.run(ctx, remote, "cp", f.path(device{srr, small, standby}), f.device) },
		func() error {
			_, err := f.fio(ctx, srr, small, fmt.Sprintf("--rw=write:%d --bs=4k --refill_buffers --end_fsync=1 --number_ios=%d", stride-mirror.BlockSize, changes))
			return err
		},
		func() (err error) { before, err = f.linkBytes(); return err },
		func() error { return f.follow(ctx) },
		func() (err error) { after, err = f.linkBytes(); return err },
		func() error { return f.unfollow(ctx) },
	)
	return after - before - changes*mirror.BlockSize, err
}

func (f *followed) linkBytes() (bytes int64, err error) {
	err = lab.InNamespace(f.lab.NodeNamespace(remote), func() error {
		link, err := netlink.LinkByName("eth0")
		if err == nil {
			s := link.Attrs().Statistics
			bytes = int64(s.RxBytes + s.TxBytes)
		}
		return err
	})
	return bytes, err
}

// commits measures the mirror with the follower, and as the floor without it. The age is the greatest until all writes
// have arrived.
func (f *followed) commits(ctx context.Context) (r rates, age time.Duration, err error) {
	measure := func(s subject) (err error) {
		r[s], err = f.fio(ctx, srr, small, fmt.Sprintf("%s --refill_buffers --size=%d --time_based --runtime=%dms", commits, small.span, followTime.Milliseconds()))
		return errors.Join(err, f.expect(ctx, small, api.CopyGood))
	}
	err = inOrder(
		func() error { return f.follow(ctx) },
		func() (err error) {
			age, err = f.greatestAge(ctx, func() error { return errors.Join(measure(srr), f.awaitPoint(ctx)) })
			return err
		},
		func() error { return f.unfollow(ctx) },
		func() error { return measure(floor) },
	)
	return r, age, err
}

// greatestAge samples the age of the last point during some work.
func (f *followed) greatestAge(ctx context.Context, work func() error) (age time.Duration, err error) {
	working, done := context.WithCancel(ctx)
	var all errgroup.Group
	all.Go(func() error {
		defer done()
		return work()
	})
	all.Go(func() error {
		for poll.Sleep(working, 200*time.Millisecond) == nil {
			at, err := f.lastPoint(ctx)
			if err != nil {
				return err
			}
			age = max(age, time.Since(at))
		}
		return nil
	})
	err = all.Wait()
	return age, err
}

func (f *followed) lastPoint(ctx context.Context) (time.Time, error) {
	s, err := f.home.Send(ctx, follower.Request{Verb: follower.VerbStatus})
	if err != nil {
		return time.Time{}, err
	}
	if s.Last() == nil {
		return time.Time{}, errors.New("the follower has no point: " + s.Problem)
	}
	return s.Last().Confirmed, nil
}

// awaitPoint waits for a point with all writes so far.
func (f *followed) awaitPoint(ctx context.Context) error {
	now := time.Now()
	return poll.Policy{Timeout: 5 * time.Minute, Interval: 100 * time.Millisecond}.Wait(ctx, "a current point", func() error {
		at, err := f.lastPoint(ctx)
		if err == nil && at.Before(now) {
			err = fmt.Errorf("the last one is from %s", at.Format(time.TimeOnly))
		}
		return err
	})
}

// follow admits and starts the follower, and waits until it is current.
func (f *followed) follow(ctx context.Context) error {
	c := f.cluster.Client(primary)
	defer c.Close()
	reply, err := c.ChangeMirror(ctx, api.MirrorChange{Service: small.name, Do: api.MirrorFollower})
	if err != nil {
		return err
	}
	srrctl := filepath.Join(filepath.Dir(f.SRRD), "srrctl")
	if err := f.run(ctx, remote, srrctl, "follow", "start", reply.Token, "--dir", f.home.Dir, "--device", f.device, "--history", f.history); err != nil {
		return err
	}
	return f.start(ctx)
}

// start runs the follower's process, and waits until it is current.
func (f *followed) start(ctx context.Context) error {
	if _, err := f.lab.Start(remote, "follower", f.SRRD, follower.Command, f.home.Name, "--dir", f.home.Dir); err != nil {
		return err
	}
	return f.awaitPoint(ctx)
}

func (f *followed) unfollow(ctx context.Context) error {
	return errors.Join(f.home.End(ctx), f.change(ctx, api.MirrorChange{Service: small.name, Do: api.MirrorFollower, Remove: true}))
}
