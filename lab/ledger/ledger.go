// Package ledger is a service that writes down that it runs, and reads from what all nodes have
// written whether it ever ran twice.
package ledger

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// writeInterval is how often a running service writes.
const writeInterval = 4 * time.Millisecond

// Writer is who writes.
type Writer struct {
	Node, Epoch string        // as srrd tells its primitives; a service without a lease has no epoch
	Born        time.Duration // when the process was made, by the clock of Now
}

// Run appends to a file that outlives all nodes, until the context ends: that it was started, then
// again and again, and as the last thing that it does. A line says when, on the clock that all
// nodes of a lab have in common, and who: node, epoch and process.
func Run(ctx context.Context, file string, w Writer) error {
	f, err := os.OpenFile(file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	who := fmt.Sprintf(" %s %s %d\n", w.Node, cmp.Or(w.Epoch, "0"), os.Getpid())
	if _, err := f.WriteString(strconv.FormatInt(int64(w.Born), 10) + who); err != nil {
		return err
	}
	tick := time.NewTicker(writeInterval)
	defer tick.Stop()
	for {
		over := ctx.Err() != nil
		// One call for a line, so that no two are mixed. The time is taken before, so that the
		// line is true however long this process is paused in between.
		if _, err := f.WriteString(strconv.FormatInt(int64(Now()), 10) + who); err != nil || over {
			return err
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

// Now is the clock of the lines: the time since the machine was started.
func Now() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // it cannot fail, see clock_gettime(2)
	return time.Duration(t.Nano())
}

// Holding is one process of the service, from its first line to its last.
type Holding struct {
	Node        string
	Epoch       uint64
	PID         int
	First, Last time.Duration
}

// History are all of them, in the order in which they began.
type History []Holding

// Read reads what was written.
func Read(r io.Reader) (h History, err error) {
	text, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1] // the last line may be under way
	last := map[int]int{}                           // of each process, its place in h
	number := 0
	for line := range bytes.Lines(text) {
		number++
		at, one, err := parse(string(line))
		if err != nil {
			return nil, fmt.Errorf("read line %d of the ledger, %q: %w", number, line, err)
		}
		i, known := last[one.PID]
		if !known || h[i].Node != one.Node || h[i].Epoch != one.Epoch {
			i = len(h)
			one.First, one.Last = at, at
			h, last[one.PID] = append(h, one), i
		}
		h[i].First, h[i].Last = min(h[i].First, at), max(h[i].Last, at)
	}
	h.sort()
	return h, nil
}

// parse takes a line apart. There are hundreds in each second, too many for fmt.
func parse(line string) (at time.Duration, one Holding, err error) {
	f := strings.Fields(line)
	if len(f) != 4 {
		return 0, one, errors.New("want a time, a node, an epoch and a process")
	}
	ns, err1 := strconv.ParseInt(f[0], 10, 64)
	epoch, err2 := strconv.ParseUint(f[2], 10, 64)
	pid, err3 := strconv.Atoi(f[3])
	return time.Duration(ns), Holding{Node: f[1], Epoch: epoch, PID: pid}, errors.Join(err1, err2, err3)
}
