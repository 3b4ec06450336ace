package bench

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/poll"
	"srr/lab/trial"
)

// roundTrips are those of the topologies of lab.Wide, in milliseconds.
var roundTrips = []int{20, 100}

// wideTimers are the fastest that 33 instances of bfdd keep on two CPUs.
const wideTimers = "bfd200"

// runWide measures a case at each round-trip time.
func (r *runner) runWide(ctx context.Context, c testCase) {
	for _, ms := range roundTrips {
		if label := fmt.Sprintf("%s, round trip %d ms", wideTimers, ms); ctx.Err() == nil && !r.measured(c.name, label) {
			r.fail(r.runWideOnce(ctx, c, fmt.Sprint("wide", ms), label))
		}
	}
}

func (r *runner) runWideOnce(ctx context.Context, c testCase, topology, label string) error {
	l, err := lab.Up(ctx, lab.Options{Topology: topology, Timers: wideTimers, Announce: c.setup == floorWide, Measure: true})
	if err != nil {
		return err
	}
	e := &env{lab: l, srrd: r.o.SRRD, limit: time.Minute, timers: label, medium: "none"}
	if err = l.WaitReady(ctx); err == nil && c.setup == wide {
		e.medium = medium
		e.cluster, err = cluster.Start(l, cluster.Config{Binary: e.srrd, Restart: restart, Services: []cluster.Service{
			{Name: "vip", On: cluster.Equal("n2", "n3"), Settings: []string{fmt.Sprintf("addresses: [%s]", vip)}},
		}})
	}
	if err == nil {
		c.prepare = withGrace(c.prepare)
		err = r.runCase(ctx, e, &c)
	}
	return errors.Join(err, l.Close())
}

func powerOffWide(ctx context.Context, e *env) (trial.Trial, error) {
	host, err := e.holder(ctx, "vip")
	if err != nil {
		return trial.Trial{}, err
	}
	return trial.Trial{
		ICMP:   []netip.Addr{vip},
		Fault:  func(context.Context) error { return e.lab.Unplug(host) },
		Done:   func(ctx context.Context) error { return e.awaitOn(ctx, "vip", other(host)) },
		Window: time.Second,
	}, poll.Sleep(ctx, spfHoldTime)
}

// withGrace lets the client wait for responses over a long distance.
func withGrace(prepare func(context.Context, *env) (trial.Trial, error)) func(context.Context, *env) (trial.Trial, error) {
	return func(ctx context.Context, e *env) (trial.Trial, error) {
		t, err := prepare(ctx, e)
		t.Grace = 400 * time.Millisecond
		return t, err
	}
}
