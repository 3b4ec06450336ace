// Package ledger is a service that logs that it is running, and a reader that finds in the log of all nodes whether it
// ever ran twice at once.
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

// writeInterval is the time between two lines of a running service.
const writeInterval = 4 * time.Millisecond

// Writer identifies the writing process.
type Writer struct {
	Node, Epoch string        // as srrd passes them to primitives; a service without a lease has no epoch
	Born        time.Duration // the start of the process, by the clock of Now
}

// Run appends to a file that outlives all nodes: a line at the start, periodic lines, and a last one when the context
// ends. A line has the time, on the clock that all nodes of a lab share, and the node, epoch and process.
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
		// One write per line, so that lines do not interleave. The time is taken first, so that the line stays true
		// however long this process is paused in between.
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

// History lists all runs in the order in which they began.
type History []Holding

// Read parses a ledger.
func Read(r io.Reader) (h History, err error) {
	text, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1] // the last line may be incomplete
	last := map[int]int{}                           // the index in h of each process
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

// parse splits a line. There are hundreds per second, too many for fmt.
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
