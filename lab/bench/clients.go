package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"srr/lab"
	"srr/lab/demo/install"
	"srr/lab/poll"
)

// ClientOptions configure MeasureClients.
type ClientOptions struct {
	SRRD     string // path of srrd
	N        int    // trials of each product
	Parallel int    // labs of each product at a time
	Seed     uint64 // of the moments of the faults
	Log      io.Writer
}

const (
	// The fault comes at a random moment within OSPF's hello interval, the longest period of any product.
	faultAfter  = 2 * time.Second
	faultWithin = 10 * time.Second
	// hangsAfter is how long open connections are awaited once a new one has been served.
	hangsAfter = 20 * time.Second
	trialLimit = 5 * time.Minute
)

// waits are the seconds from a fault until a new, a busy and a waiting connection is served; +Inf: the client hangs.
type waits [3]float64

// MeasureClients cuts the power of each product's active node, and prints what clients wait for as a Markdown table.
// Each trial has a new lab. A trial that fails is reported, and is not repeated.
func MeasureClients(ctx context.Context, o ClientOptions, out io.Writer) error {
	if o.N < 1 || o.Parallel < 1 {
		return errors.New("measure clients: --count and --parallel must be at least 1")
	}
	if err := lab.Requirements(); err != nil {
		return err
	}
	err := install.Packages(ctx, o.Log, "keepalived", "corosync", "pacemaker", "pacemaker-cli-utils", "resource-agents")
	if err != nil {
		return err
	}
	all := products(o.SRRD)
	results := make([][]waits, len(all))
	errs := make([]error, len(all))
	var running sync.WaitGroup
	for k, p := range all {
		running.Go(func() { results[k], errs[k] = p.measure(ctx, o) })
	}
	running.Wait()
	fmt.Fprintln(out, "| seconds: median (range) | trials | a new connection | a busy one | a waiting one |")
	fmt.Fprintln(out, "|---|--:|--:|--:|--:|")
	for k, p := range all {
		fmt.Fprintln(out, clientRow(p.name, results[k]))
	}
	return errors.Join(errs...)
}

func (p product) measure(ctx context.Context, o ClientOptions) (results []waits, err error) {
	random := rand.New(rand.NewPCG(o.Seed, 0))
	var mu sync.Mutex
	var trials errgroup.Group
	trials.SetLimit(o.Parallel)
	for k := 0; k < o.N && ctx.Err() == nil; k++ {
		delay := faultAfter + time.Duration(random.Int64N(int64(faultWithin)))
		trials.Go(func() error {
			w, err := p.trial(ctx, delay)
			if err != nil {
				fmt.Fprintf(o.Log, "%s: failed: %v\n", p.name, err)
				return fmt.Errorf("measure %s: %w", p.name, err)
			}
			fmt.Fprintf(o.Log, "%s: %s / %s / %s\n", p.name, waitText(w[0]), waitText(w[1]), waitText(w[2]))
			mu.Lock()
			defer mu.Unlock()
			results = append(results, w)
			return nil
		})
	}
	err = trials.Wait()
	return results, err
}

func (p product) trial(ctx context.Context, delay time.Duration) (_ waits, err error) {
	ctx, cancel := context.WithTimeout(ctx, trialLimit)
	defer cancel()
	l, err := lab.Up(ctx, lab.Options{Topology: p.topology, Timers: "default"})
	if err != nil {
		return waits{}, err
	}
	defer func() { err = errors.Join(err, l.Close()) }()
	if err := errors.Join(serveName(ctx, l, activeNode), serveName(ctx, l, standbyNode), l.WaitReady(ctx)); err != nil {
		return waits{}, err
	}
	if err := p.start(ctx, l); err != nil {
		return waits{}, err
	}
	return tcpClient{l, netip.AddrPortFrom(p.address, namePort)}.measurePowerLoss(ctx, delay)
}

func (c tcpClient) measurePowerLoss(ctx context.Context, delay time.Duration) (waits, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if c.servedBy(ctx, activeNode).IsZero() {
		return waits{}, errors.New("the active node does not serve the client")
	}
	busy, errBusy := c.keepOpen(ctx, quickRequest)
	waiting, errWaiting := c.keepOpen(ctx, endlessRequest)
	if err := errors.Join(errBusy, errWaiting, poll.Sleep(ctx, delay)); err != nil {
		return waits{}, err
	}
	if c.ask(ctx) != activeNode {
		return waits{}, errors.New("the address has moved before the fault")
	}
	fault := time.Now()
	if err := c.lab.Unplug(activeNode); err != nil {
		return waits{}, err
	}
	back := c.servedBy(ctx, standbyNode)
	if back.IsZero() {
		return waits{}, errors.New("the standby does not take over")
	}
	defer time.AfterFunc(hangsAfter, cancel).Stop()
	var w waits
	for k, at := range []time.Time{back, <-busy, <-waiting} {
		w[k] = at.Sub(fault).Seconds()
		if at.IsZero() {
			w[k] = math.Inf(1)
		}
	}
	return w, nil
}

func clientRow(name string, trials []waits) string {
	row := fmt.Sprintf("| %s | %d |", name, len(trials))
	if len(trials) == 0 {
		return row + " | | |"
	}
	for kind := range len(waits{}) {
		var times []float64
		for _, w := range trials {
			times = append(times, w[kind])
		}
		slices.Sort(times)
		row += " " + waitText(quantile(times, 0.5))
		if !math.IsInf(times[0], 1) {
			row += fmt.Sprintf(" (%s to %s)", waitText(times[0]), waitText(slices.Max(times)))
		}
		row += " |"
	}
	return row
}

func waitText(seconds float64) string {
	if math.IsInf(seconds, 1) {
		return "hangs"
	}
	return fmt.Sprintf("%.2f", seconds)
}
