package strict

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"srr/lab"
	"srr/lab/demo/install"
	"srr/lab/ledger"
	"srr/lab/poll"
)

// DemoOptions configure Demo.
type DemoOptions struct {
	SRRD   string // path of srrd
	Out    io.Writer
	Prefix string // of the lab; "": random
	Logs   string // where the daemons' logs are kept if a step fails; "": nowhere
}

// Outcome summarizes the ledgers of the whole demonstration.
type Outcome struct {
	Twice   int           // how often one began before another had ended
	Without time.Duration // the longest time without a running process
}

const picture = `
   client --- r1 --- n1
               |---- n2
               '---- pi  (100 ms away, there and back)

Each box is a network namespace with FRR. n1 and n2 are servers in two subnets, and pi
is a witness: it votes, and runs nothing. A strict service, which must never run
twice, writes down every 4 ms who runs it, into one file outside of all of them.

`

// Demo builds the network, injects one fault after the other, and takes everything down again. The error lists the
// failed steps; running twice is a failure of its own.
func Demo(ctx context.Context, o DemoOptions) (out Outcome, err error) {
	began := time.Now()
	if err := install.Packages(ctx, o.Out, "frr", "iproute2", "nftables", "util-linux"); err != nil {
		return out, err
	}
	fmt.Fprintf(o.Out, "%sStarting router, servers, witness and client ... ", picture)
	l, err := lab.Up(ctx, lab.Options{Topology: "witness", Timers: timers, Prefix: o.Prefix})
	if err != nil {
		return out, err
	}
	defer func() {
		if ctx.Err() != nil {
			err = errors.New("interrupted") // the errors of the steps only follow from it
		}
		err = errors.Join(err, l.Close())
	}()
	b, err := Start(ctx, l, Options{SRRD: o.SRRD})
	if err != nil {
		return out, err
	}
	fmt.Fprintf(o.Out, "the service runs on %s.\n\n", first)
	for i := range steps {
		err = errors.Join(err, b.show(ctx, o.Out, i))
		if ctx.Err() != nil {
			return out, ctx.Err()
		}
	}
	err = errors.Join(err, l.WaitReady(ctx), b.Settled(ctx)) // a node that was cut off may still misbehave
	h, readErr := b.History(Strict)
	out = (Outcome{h.Overlaps(), h.LongestGap()})
	if out.Twice > 0 {
		err = errors.Join(err, errors.New("a strict service ran twice"))
	}
	if err = errors.Join(err, readErr); err != nil && o.Logs != "" {
		fmt.Fprintf(o.Out, "\nThe logs of all nodes are in %s.\n", o.Logs)
		err = errors.Join(err, l.SaveLogs(o.Logs))
	}
	fmt.Fprintf(o.Out, "\nWho ran it, in %.0f s:\n\n", time.Since(began).Seconds())
	for _, one := range h {
		fmt.Fprintf(o.Out, "  %7.2f s to %7.2f s  %s  epoch %d\n", (one.First - h[0].First).Seconds(), (one.Last - h[0].First).Seconds(), one.Node, one.Epoch)
	}
	fmt.Fprintf(o.Out, "\nheld twice: %d times; longest without a holder: %.2f s\n", out.Twice, out.Without.Seconds())
	return out, err
}

// step is one fault of the holder or of the witness.
type step struct {
	title string // with %s for the holder
	fault func(ctx context.Context, b *Bed, holder string) error
	done  func(ctx context.Context, b *Bed, holder string) error
	mend  func(b *Bed, holder string) error
	// limit of the time without a holder. 0: the service must not be interrupted.
	limit time.Duration
}

// takeoverLimit exceeds a lease plus the takeover, on a busy machine.
const takeoverLimit = 15 * time.Second

func elsewhere(ctx context.Context, b *Bed, holder string) error {
	_, err := b.Elsewhere(ctx, Strict, holder)
	return err
}

var steps = []step{
	{
		title: "planned move from %s",
		fault: func(ctx context.Context, b *Bed, holder string) error { return b.Move(ctx, Strict, other(holder)) },
		done:  elsewhere, limit: 3 * time.Second,
	},
	{
		title: "power off %s",
		fault: func(_ context.Context, b *Bed, holder string) error { return b.lab.PowerOff(holder) },
		done:  elsewhere,
		mend:  func(b *Bed, holder string) error { return b.lab.PowerOn(holder) },
		limit: takeoverLimit,
	},
	{
		title: "power off the witness for 12 s, runs on %s",
		fault: func(_ context.Context, b *Bed, _ string) error { return b.lab.PowerOff(witness) },
		done:  func(ctx context.Context, _ *Bed, _ string) error { return poll.Sleep(ctx, 12*time.Second) },
		mend:  func(b *Bed, _ string) error { return b.lab.PowerOn(witness) },
	},
	{
		title: "cut %s off the network",
		fault: func(_ context.Context, b *Bed, holder string) error { return b.Cut(holder, true) },
		done:  elsewhere,
		mend:  func(b *Bed, holder string) error { return b.Cut(holder, false) },
		limit: takeoverLimit,
	},
}

// show runs a step, prints its line and repairs its fault.
func (b *Bed) show(ctx context.Context, out io.Writer, i int) error {
	st := &steps[i]
	if err := errors.Join(b.lab.WaitReady(ctx), b.Settled(ctx)); err != nil {
		return err
	}
	holder := b.Holder(ctx, Strict)
	title := fmt.Sprintf(st.title, holder)
	fmt.Fprintf(out, "%d/%d %-44s ", i+1, len(steps), title)
	since := ledger.Now()
	err := st.fault(ctx, b, holder)
	if err == nil {
		err = st.done(ctx, b, holder)
	}
	h, readErr := b.History(Strict)
	h = h.Since(since)
	if err = errors.Join(err, readErr); err == nil && (h.LongestGap() > st.limit || st.limit == 0 && len(h) != 1) {
		err = fmt.Errorf("%s: that is too long without a holder", h)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		fmt.Fprintf(out, "FAILED: %v\n", err)
		err = fmt.Errorf("%s: %w", title, err)
	} else {
		fmt.Fprintf(out, "%5.2f s without a holder, now on %s\n", h.LongestGap().Seconds(), h.Last().Node)
	}
	if st.mend != nil {
		err = errors.Join(err, st.mend(b, holder))
	}
	return err
}
