// Package anycast demonstrates and tests anycast services behind a router with equal-cost multipath (ECMP).
package anycast

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/demo"
	"srr/lab/demo/install"
	"srr/lab/poll"
)

// Options of the demonstration.
type Options struct {
	SRRD   string // path of srrd; srrctl is in the same directory
	Timers string // see lab.AllTimers
	Out    io.Writer
	Prefix string // of the lab; "": random
	Logs   string // where the daemons' logs are kept if a step fails; "": nowhere
}

var (
	hosts = []string{"n1", "n2", "n3", "n4"}
	// waiting is how the demonstration waits for routes and states.
	waiting = poll.Policy{Timeout: 90 * time.Second, Interval: 50 * time.Millisecond}
)

const picture = `
   client --- r1 (ECMP) --- n1, n2, n3, n4

Each box is a network namespace with FRR. srrd runs unbound on all four nodes, as the
service dns at %s with "anycast: {min: %d}". Its check resolves a name through an
upstream server. The client sends %d queries a second from %d source ports, without retries.

For comparison it sends the same queries to %s. The same servers answer there, but
that address is configured statically: only OSPF withdraws it, when a node is lost.

`

// show is a running demonstration.
type show struct {
	Options
	lab     *lab.Lab
	cluster *cluster.Cluster
}

func (s *show) printf(format string, args ...any) { fmt.Fprintf(s.Out, format, args...) }

// Demo installs missing packages, builds the network, runs all steps, and takes everything down again. The error lists
// the failed steps.
func Demo(ctx context.Context, o Options) (err error) {
	if err := install.Packages(ctx, o.Out, "frr", "iproute2", "nftables", "util-linux", "unbound"); err != nil {
		return err
	}
	fmt.Fprintf(o.Out, picture, serviceAddr, minimum, time.Second/queryInterval, sourcePorts, staticAddr)
	l, err := lab.Up(ctx, lab.Options{Topology: "ecmp", Timers: o.Timers, Prefix: o.Prefix})
	if err != nil {
		return err
	}
	s := &show{Options: o, lab: l}
	if err = s.start(ctx); err == nil {
		err = errors.Join(s.playSteps(ctx), s.measureRehashing(ctx))
	}
	if ctx.Err() != nil {
		err = demo.ErrInterrupted // the other errors only follow from it
	} else if err != nil && o.Logs != "" {
		s.printf("The logs of all nodes are in %s.\n", o.Logs)
		err = errors.Join(err, l.SaveLogs(o.Logs))
	}
	return errors.Join(err, l.Close())
}

func (s *show) start(ctx context.Context) (err error) {
	s.printf("Starting the network (lab %s, timers %s) and srrd ... ", s.lab.Prefix(), s.Timers)
	if err := s.writeServerFiles(); err != nil {
		return err
	}
	if err := s.startUpstream(); err != nil {
		return err
	}
	for _, host := range hosts {
		if err := s.addStaticAddress(ctx, host); err != nil {
			return err
		}
	}
	s.cluster, err = cluster.Start(s.lab, s.clusterConfig())
	if err != nil {
		return err
	}
	if err := s.converged(ctx); err != nil {
		return err
	}
	s.printf("r1 has four next hops.\n\n")
	return nil
}

// converged waits until all four nodes serve, and the router uses them for both addresses.
func (s *show) converged(ctx context.Context) error {
	if err := s.cluster.Settled(ctx); err != nil {
		return err
	}
	if err := awaitNextHops(ctx, s.lab, hosts, serviceAddr, staticAddr); err != nil {
		return err
	}
	return waiting.WaitTrue(ctx, "the client's routes", func() bool { return s.lab.HasRoute("cl", serviceAddr) && s.lab.HasRoute("cl", staticAddr) })
}

// playSteps runs all steps, also after one has failed, and prints the summary.
func (s *show) playSteps(ctx context.Context) error {
	var errs []error
	summary := tabwriter.NewWriter(s.Out, 0, 0, 3, ' ', 0)
	fmt.Fprintln(summary, "  step\tqueries\tlost\tduring\tports affected\tlost without SRR\tduring\tresult")
	for i, st := range steps {
		s.printf("%d/%d %-58s ", i+1, len(steps), st.title)
		got, static, err := s.play(ctx, st)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		verdict := "ok"
		if err != nil {
			verdict, errs = "FAILED", append(errs, fmt.Errorf("%s: %w", st.title, err))
			s.printf("FAILED: %v\n", err)
		} else {
			s.printf("%d of %d queries lost\n", got.lost, got.sent)
		}
		fmt.Fprintf(summary, "  %s\t%d\t%d\t%d ms\t%d%%\t%d\t%d ms\t%s\n", st.name, got.sent, got.lost, got.span.Milliseconds(),
			100*got.ports/sourcePorts, static.lost, static.span.Milliseconds(), verdict)
	}
	s.printf("\n")
	return errors.Join(append(errs, summary.Flush())...)
}

// without returns the hosts except one.
func without(host string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(h string) bool { return h == host })
}
