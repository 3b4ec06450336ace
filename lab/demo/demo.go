// Package demo shows, in its own lab, the outages that a client sees while the components below a service fail one
// after the other.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/demo/install"
)

// Options of the demonstration.
type Options struct {
	Plan   *Plan
	SRRD   string // path of srrd
	Timers string // see lab.AllTimers
	// Heartbeat is that of the nodes on a LAN.
	Heartbeat time.Duration
	Out       io.Writer
	// Live draws the client's probes in real time; for terminals.
	Live bool
	// Prefix of the lab; "": random.
	Prefix string
	// Logs is where the daemons' logs are kept if a step fails; "": nowhere.
	Logs string
}

// ErrInterrupted is returned by a demonstration whose context has ended.
var ErrInterrupted = errors.New("interrupted")

// Packages that the demonstration needs, beside those of its plan.
var Packages = []string{"iproute2", "nftables", "util-linux", "make", "nginx-light"}

// Plan is a topology and the steps that run on it.
type Plan struct {
	topology, picture string
	packages          []string
	web, stats        string // their addresses, as srr.yaml has them
	steps             []step
}

func (p *Plan) webAddr() netip.Addr { return plain(p.web) }

// plain is an address without its prefix length.
func plain(address string) netip.Addr {
	text, _, _ := strings.Cut(address, "/")
	return netip.MustParseAddr(text)
}

// Routed is the demonstration across subnets.
var Routed = &Plan{
	topology: "two", picture: picture, packages: []string{"frr"}, web: lab.ServiceAddr(0).String(), stats: lab.ServiceAddr(1).String(),
	steps: slices.Concat([]step{plannedMove, killServer, killDaemon}, routedSteps, []step{powerOff, powerOn}),
}

var errNeedsRoot = errors.New(`the demo needs root, for network namespaces: run it with sudo, or try "srrd demo", a simulation that needs no root`)

// Run installs missing packages, builds the network, runs all steps, and takes everything down again. The error lists
// the failed steps.
func Run(ctx context.Context, o Options) (err error) {
	if os.Geteuid() != 0 {
		return errNeedsRoot
	}
	began := time.Now()
	if err := install.Packages(ctx, o.Out, slices.Concat(o.Plan.packages, Packages)...); err != nil {
		return err
	}
	fmt.Fprint(o.Out, o.Plan.picture)
	l, err := lab.Up(ctx, lab.Options{Topology: o.Plan.topology, Timers: o.Timers, Prefix: o.Prefix})
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("%w: %w", ErrInterrupted, err)
	case err != nil:
		return err
	}
	defer func() {
		if ctx.Err() != nil {
			err = ErrInterrupted // the errors of the steps only follow from it
		}
		err = errors.Join(err, l.Close())
	}()
	s := &show{o: o, lab: l, began: began}
	if err := s.start(ctx); err != nil {
		return err
	}
	err = s.steps(ctx)
	if ctx.Err() != nil {
		return err
	}
	s.summary()
	if err != nil && o.Logs != "" {
		s.printf("The logs of all nodes are in %s.\n", o.Logs)
		err = errors.Join(err, l.SaveLogs(o.Logs))
	}
	return err
}

const picture = `
   client --- r1, r2 --- LAN A --- n1 (two links), n2
                    \--- LAN B --- n3

Each box is a network namespace with FRR. srrd runs on n1, n2 and n3, with a
group of a resource (disk), nginx (web, 10.71.100.1) and statistics (stats, not
critical). The client sends an ICMP probe to web's address every 2 ms and asks
nginx every 20 ms.

`

// show is a running demonstration.
type show struct {
	o       Options
	lab     *lab.Lab
	cluster *cluster.Cluster
	began   time.Time
	results []result
}

func (s *show) printf(format string, args ...any) { fmt.Fprintf(s.o.Out, format, args...) }

// timers describes the failure detection time.
func (s *show) timers() string {
	if s.o.Heartbeat != 0 {
		return "heartbeat " + s.o.Heartbeat.String()
	}
	return "timers " + s.o.Timers
}

func (s *show) start(ctx context.Context) error {
	s.printf("Starting routers, hosts and client (lab %s, %s) ... ", s.lab.Prefix(), s.timers())
	if err := s.lab.WaitReady(ctx); err != nil {
		return err
	}
	s.printf("routes are complete.\nStarting srrd on n1, n2 and n3 ... ")
	c, err := shop(s.lab, &s.o)
	if err != nil {
		return err
	}
	s.cluster, err = cluster.Start(s.lab, c)
	if err != nil {
		return err
	}
	if err := s.cluster.Settled(ctx); err != nil {
		return err
	}
	s.printf("%s runs on %s.\n\n", group, s.cluster.Holder(ctx, web))
	return nil
}
