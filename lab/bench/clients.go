package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"srr/lab/poll"
)

const (
	// faultAfter is the least age of the open connections at a fault.
	faultAfter = 2 * time.Second
	// hangsAfter is how long open connections are awaited once a new one has been served.
	hangsAfter = 20 * time.Second
	trialLimit = 4 * time.Minute
)

// waits are the seconds from a fault until a new, a busy and, if the protocol has one, a waiting connection is served.
// +Inf: the client hangs.
type waits []float64

// series is a repeated trial, each time in a new cluster.
type series struct {
	rows     []string
	trials   int
	parallel int
	trial    func(context.Context) ([]waits, error) // a result for each row, up to the first failure
}

// measureClients runs the series side by side, and returns their table. A trial that fails is not repeated.
func measureClients(ctx context.Context, log io.Writer, all []series) (string, error) {
	rows := make([]string, len(all))
	errs := make([]error, len(all))
	var running sync.WaitGroup
	for k, s := range all {
		running.Go(func() { rows[k], errs[k] = s.measure(ctx, log) })
	}
	running.Wait()
	head := tableHead("seconds: median (maximum)", "n", "new connection", "busy", "waiting")
	return head + strings.Join(rows, ""), errors.Join(errs...)
}

func (s series) measure(ctx context.Context, log io.Writer) (rows string, err error) {
	results := make([][]waits, len(s.rows))
	var mu sync.Mutex
	var trials errgroup.Group
	trials.SetLimit(s.parallel)
	for range s.trials {
		trials.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			ctx, cancel := context.WithTimeout(ctx, trialLimit)
			defer cancel()
			measured, err := s.trial(ctx)
			mu.Lock()
			defer mu.Unlock()
			for k, w := range measured {
				fmt.Fprintf(log, "%s: %.2f\n", s.rows[k], w)
				results[k] = append(results[k], w)
			}
			if err != nil {
				err = fmt.Errorf("%s: %w", s.rows[min(len(measured), len(s.rows)-1)], err)
				fmt.Fprintln(log, "failed:", err)
			}
			return err
		})
	}
	err = trials.Wait()
	for k, name := range s.rows {
		rows += clientRow(name, results[k])
	}
	return rows, err
}

// fault ends the service on one node, after which the same or another one serves.
type fault struct {
	from, to string
	within   time.Duration // it comes at a random moment of this period
	inject   func() error
}

func (c tcpClient) measure(ctx context.Context, f fault) (waits, error) {
	clients, cancel := context.WithCancel(ctx)
	defer cancel()
	open, err := c.awaitFault(clients, f)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	var injection errgroup.Group
	injection.Go(func() error { // a command may return later than the service
		err := f.inject()
		if err != nil {
			cancel()
		}
		return err
	})
	if f.from == f.to {
		_ = injection.Wait() // until then, the old process may respond
	}
	served := []time.Time{c.servedBy(clients, f.to)}
	defer time.AfterFunc(hangsAfter, cancel).Stop()
	for _, connection := range open {
		served = append(served, <-connection)
	}
	if err := errors.Join(injection.Wait(), ctx.Err()); err != nil {
		return nil, fmt.Errorf("wait until %s serves: %w", f.to, err)
	}
	w := make(waits, len(served))
	for k, at := range served {
		switch {
		case at.IsZero():
			w[k] = math.Inf(1)
		case at.Before(began):
			return nil, errors.New("a connection broke before the fault")
		default:
			w[k] = at.Sub(began).Seconds()
		}
	}
	return w, nil
}

// awaitFault opens the busy and the waiting connection, and returns at the moment for the fault.
func (c tcpClient) awaitFault(ctx context.Context, f fault) (open []<-chan time.Time, err error) {
	if c.servedBy(ctx, f.from).IsZero() {
		return nil, fmt.Errorf("%s does not serve the client", f.from)
	}
	for _, message := range []string{c.quick, c.endless} {
		if message == "" {
			continue
		}
		connection, err := c.keepOpen(ctx, message, f.to)
		if err != nil {
			return nil, err
		}
		open = append(open, connection)
	}
	if err := poll.Sleep(ctx, faultAfter+rand.N(f.within)); err != nil {
		return nil, err
	}
	if c.ask(ctx) != f.from {
		return nil, fmt.Errorf("%s has stopped serving before the fault", f.from)
	}
	return open, nil
}

func clientRow(name string, trials []waits) string {
	var times [3][]float64
	for _, w := range trials {
		for kind, seconds := range w {
			times[kind] = append(times[kind], seconds)
		}
	}
	return tableRow(name, fmt.Sprint(len(trials)), waitCell(times[0]), waitCell(times[1]), waitCell(times[2]))
}

func waitCell(times []float64) string {
	if len(times) == 0 {
		return ""
	}
	slices.Sort(times)
	median := quantile(times, 0.5)
	if math.IsInf(median, 1) {
		return waitText(median)
	}
	return fmt.Sprintf("%s (%s)", waitText(median), waitText(slices.Max(times)))
}

func waitText(seconds float64) string {
	if math.IsInf(seconds, 1) {
		return "hangs"
	}
	return fmt.Sprintf("%.2f", seconds)
}
