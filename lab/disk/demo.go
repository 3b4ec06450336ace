package disk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"srr/lab"
	"srr/lab/guest"
)

// DemoOptions configure Demo.
type DemoOptions struct {
	Files  string // the directory that `make guests` has filled
	Out    io.Writer
	Prefix string // of the lab; "": random
	Logs   string // where the consoles of guests are kept if a step fails; "": nowhere
	Seed   uint64 // selects the writes that disks lose
}

// minRecords is the minimum number of records to write.
const minRecords = 1000

// demoTimeout allows for a slow machine.
const demoTimeout = 15 * time.Minute

const picture = `
   client --- r1 --- n1
               |---- n2
               '---- n3

n1, n2 and n3 are machines with Debian's kernel, on emulated processors, in three subnets.
Each has a copy of a disk, and one of them Apache, which keeps its pages there. The client
writes numbered records through Apache, and remembers which were acknowledged. Whoever loses
power also loses what its disks had not flushed.

`

// Demo builds the network, powers off one guest and then all, and takes everything down again. It fails if an
// acknowledged record is lost.
func Demo(ctx context.Context, o DemoOptions) (out Outcome, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, demoTimeout, fmt.Errorf("not within %v", demoTimeout))
	defer cancel()
	began := time.Now()
	fmt.Fprintf(o.Out, "%sStarting router, client and guests ... ", picture)
	l, err := lab.Up(ctx, lab.Options{Topology: "guests", Timers: "emulated", Prefix: o.Prefix})
	if err != nil {
		return out, err
	}
	defer func() {
		if err != nil && !errors.Is(ctx.Err(), context.Canceled) && o.Logs != "" {
			fmt.Fprintf(o.Out, "\nThe consoles of all guests are in %s.\n", o.Logs)
			err = errors.Join(err, l.SaveLogs(o.Logs))
		}
		err = errors.Join(err, l.Close())
	}()
	b, err := newBed(ctx, l, bedOptions{Options: guest.Options{Files: o.Files, Seed: o.Seed}})
	if err != nil {
		return out, err
	}
	defer b.writer.Stop()
	fmt.Fprintf(o.Out, "they write after %.0f s.\n\n", time.Since(began).Seconds())
	for i, s := range steps {
		fmt.Fprintf(o.Out, "%d/%d %-52s ", i+1, len(steps), s.title)
		result, err := s.do(ctx, b)
		if err != nil {
			fmt.Fprintf(o.Out, "FAILED: %v\n", err)
			return out, fmt.Errorf("%s: %w", s.title, err)
		}
		fmt.Fprintln(o.Out, result)
	}
	if out, err = b.verify(ctx, o.Out); err != nil {
		return out, err
	}
	fmt.Fprintf(o.Out, "\n%.0f s in all\n%s\n", time.Since(began).Seconds(), out)
	if out.Lost > 0 || !out.Clean || !out.Equal {
		err = errors.New("the disk has lost something")
	}
	return out, err
}

// step is one fault of the demonstration. It returns a summary of its result.
type step struct {
	title string
	do    func(ctx context.Context, b *bed) (string, error)
}

var steps = []step{
	{"power off the node that has the disk", loseHolder},
	{"power on that node again", func(ctx context.Context, b *bed) (string, error) {
		began := time.Now()
		err := errors.Join(b.power(ctx, true, slices.DeleteFunc(slices.Clone(nodes), func(name string) bool { return !b.lab.Off(name) })...), b.awaitInSync(ctx, len(nodes)))
		return fmt.Sprintf("its copy is good after %.0f s", time.Since(began).Seconds()), err
	}},
	{"power off all, and on again in a wrong order", loseAll},
}

func loseHolder(ctx context.Context, b *bed) (string, error) {
	if err := b.awaitInSync(ctx, len(nodes)); err != nil {
		return "", err
	}
	if err := b.writer.More(ctx, minRecords/4); err != nil {
		return "", err
	}
	if err := b.power(ctx, false, b.Holder(ctx, disk)); err != nil {
		return "", err
	}
	return b.awaitWrites(ctx)
}

// awaitWrites waits until records are acknowledged again.
func (b *bed) awaitWrites(ctx context.Context) (string, error) {
	began := time.Now()
	err := b.writer.More(ctx, 1)
	return fmt.Sprintf("%.0f s until a record is written, on %s", time.Since(began).Seconds(), b.Holder(ctx, disk)), err
}

// loseAll powers off one node before the others, so that its replica is the oldest, and powers that one on first.
func loseAll(ctx context.Context, b *bed) (string, error) {
	holder := b.Holder(ctx, disk)
	others := slices.DeleteFunc(slices.Clone(nodes), func(name string) bool { return name == holder })
	oldest, other := others[0], others[1]
	err := b.power(ctx, false, oldest)
	if err == nil {
		err = b.writer.More(ctx, max(minRecords/4, minRecords-b.writer.Acknowledged()))
	}
	if err == nil {
		err = errors.Join(b.power(ctx, false, holder, other), b.power(ctx, true, oldest), b.power(ctx, true, other))
	}
	if err != nil {
		return "", err
	}
	result, err := b.awaitWrites(ctx)
	return result, errors.Join(err, b.power(ctx, true, holder), b.awaitInSync(ctx, len(nodes)))
}
