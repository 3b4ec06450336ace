package anycast

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"srr/lab/poll"
)

// step is one fault of the demonstration.
type step struct {
	name, title string
	// run injects the fault, and returns when the cluster has dealt with it.
	run func(ctx context.Context, s *show) error
	// judge compares the client's result with the goal. static is the result for staticAddr.
	judge func(got, static loss) error
}

// victim is the node that crashes and loses power.
const victim = "n2"

var steps = []step{
	{"crash", "kill -9 unbound on " + victim, crash, func(got, _ loss) error { return onlyVictim(got, restartLimit) }},
	{"power cut", "power off " + victim + " (its link stays up)", powerCut, withinFloor},
	{"power on", victim + " boots and rejoins", powerOn, lossless},
	{"rolling restart", "drain, restart and undrain each node", rollingRestart, lossless},
	{"all checks fail", "the upstream server dies, fails all checks, and returns", allChecksFail, lossless},
}

const (
	// margin is how long the client runs before and after a step. It covers a round of all source ports, and the second
	// for which ospfd defers external routes.
	margin = 1500 * time.Millisecond
	// restartLimit is how long a crashed server may lose queries.
	restartLimit = time.Second
	// floorTolerance allows for scheduling on a busy machine. It is well below the second that ospfd would add if srrd did
	// not re-originate its routes.
	floorTolerance = 250 * time.Millisecond
	// outage is how long all checks keep failing: enough for several restarts, if srrd attempted them.
	outage = 8 * time.Second
)

// play runs a step while clients query both addresses.
func (s *show) play(ctx context.Context, st step) (got, static loss, err error) {
	managed, err := startClient(ctx, s.lab, serviceAddr)
	if err != nil {
		return got, static, err
	}
	unmanaged, err := startClient(ctx, s.lab, staticAddr)
	if err != nil {
		return managed.finish(), static, err
	}
	err = errors.Join(poll.Sleep(ctx, margin), st.run(ctx, s), poll.Sleep(ctx, margin))
	got, static = managed.finish(), unmanaged.finish()
	if len(got.answered) != len(hosts) {
		err = errors.Join(err, fmt.Errorf("not all nodes answered: %v", got.answered))
	}
	return got, static, errors.Join(err, st.judge(got, static))
}

func lossless(got, _ loss) error {
	if got.lost > 0 {
		return fmt.Errorf("%d queries were lost during %v, want none; by node: %v", got.lost, got.span, got.byNode)
	}
	return nil
}

// onlyVictim accepts the loss of the victim's share of the queries, for a limited time.
func onlyVictim(got loss, limit time.Duration) error {
	switch {
	case got.lost != got.byNode[victim]:
		return fmt.Errorf("queries to nodes other than %s were lost: %v", victim, got.byNode)
	case got.span > limit:
		return fmt.Errorf("queries were lost during %v, more than %v", got.span, limit)
	}
	return nil
}

// withinFloor compares a power cut with its floor: the time that OSPF takes to drop the static address's next hop.
func withinFloor(got, static loss) error {
	if static.lost == 0 {
		return errors.New("the static address lost no query, so the floor is unknown")
	}
	return onlyVictim(got, static.span+floorTolerance)
}

func crash(ctx context.Context, s *show) error {
	before, err := s.lab.FindProcess(victim, unbound)
	if err != nil {
		return err
	}
	if err := before.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	if err := s.awaitNewServer(ctx, victim, before.PID); err != nil {
		return err
	}
	return s.converged(ctx)
}

// awaitNewServer waits until unbound runs on a host with another process ID.
func (s *show) awaitNewServer(ctx context.Context, host string, old int) error {
	return waiting.WaitTrue(ctx, "a new unbound on "+host, func() bool {
		p, err := s.lab.FindProcess(host, unbound)
		return err == nil && p.PID != old
	})
}

func powerCut(ctx context.Context, s *show) error {
	if err := s.lab.Unplug(victim); err != nil {
		return err
	}
	return awaitNextHops(ctx, s.lab, without(victim), serviceAddr, staticAddr)
}

func powerOn(ctx context.Context, s *show) error {
	if err := s.lab.PowerOn(victim); err != nil {
		return err
	}
	return errors.Join(s.addStaticAddress(ctx, victim), s.converged(ctx))
}

func rollingRestart(ctx context.Context, s *show) error {
	for _, host := range hosts {
		server, err := s.lab.FindProcess(host, unbound)
		if err != nil {
			return err
		}
		if err := s.drain(ctx, host); err != nil {
			return err
		}
		if err := s.restartDaemon(host); err != nil {
			return err
		}
		if err := errors.Join(s.undrain(ctx, host), s.awaitNewServer(ctx, host, server.PID)); err != nil {
			return err
		}
	}
	return nil
}

// drain returns when the router no longer uses a host, and its server has stopped.
func (s *show) drain(ctx context.Context, host string) error {
	if err := s.srrctl(ctx, host, "drain"); err != nil {
		return err
	}
	stopped := func() bool { _, err := s.lab.FindProcess(host, unbound); return err != nil }
	return errors.Join(awaitNextHops(ctx, s.lab, without(host), serviceAddr), waiting.WaitTrue(ctx, "the end of unbound on "+host, stopped))
}

// undrain returns when all hosts serve again. It is repeated until a restarted srrd answers.
func (s *show) undrain(ctx context.Context, host string) error {
	if err := waiting.Wait(ctx, "undrain", func() error { return s.srrctl(ctx, host, "undrain") }); err != nil {
		return err
	}
	return s.converged(ctx)
}

// restartDaemon stops srrd on a host and starts it again.
func (s *show) restartDaemon(host string) error {
	daemon, err := s.lab.Daemon(host)
	if err != nil {
		return err
	}
	return errors.Join(s.lab.StopDaemon(host), s.lab.StartDaemon(host, daemon))
}

func allChecksFail(ctx context.Context, s *show) error {
	if err := s.lab.Signal("r1", "upstream", syscall.SIGKILL); err != nil {
		return err
	}
	err := waiting.WaitClear(ctx, "the failure of all checks", func() string { return s.otherHealth(ctx, false) })
	if err = errors.Join(err, poll.Sleep(ctx, outage)); err == nil {
		var hops []string
		if hops, err = s.lab.NextHops("r1", serviceAddr); err == nil && len(hops) < minimum {
			err = fmt.Errorf("r1 has the next hops %v, fewer than min", hops)
		}
	}
	if err := errors.Join(err, s.startUpstream()); err != nil {
		return err
	}
	if err := waiting.WaitClear(ctx, "the recovery of all checks", func() string { return s.otherHealth(ctx, true) }); err != nil {
		return err
	}
	return s.converged(ctx)
}

// otherHealth names a host whose check is not as given; "": there is none.
func (s *show) otherHealth(ctx context.Context, up bool) string {
	for _, host := range hosts {
		if i := s.cluster.Instance(ctx, host, service); i == nil || (i.Health == "up") != up {
			return fmt.Sprintf("%s reports %+v", host, i)
		}
	}
	return ""
}
