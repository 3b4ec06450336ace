package bench

import (
	"context"
	"errors"
	"net/netip"
	"os/exec"
	"time"

	"srr/lab"
	"srr/lab/echo"
	"srr/lab/poll"
	"srr/lab/trial"
)

// A floor is the outage that a fault causes on this machine without srrd: a lower bound for any cluster manager.

func manyAddresses(n int) (addrs []netip.Addr) {
	for i := range n {
		addrs = append(addrs, lab.ServiceAddr(i))
	}
	return addrs
}

// spfHoldTime is how long after the return of a node the routers run SPF without delay again. A cluster takes longer
// than that to settle.
const spfHoldTime = 2500 * time.Millisecond

// floorPowerOff powers off n2, and adds its addresses to n3 in one batch when n3's kernel loses the route to n2. It
// measures only detection and routing.
func floorPowerOff(n int) func(context.Context, *env) (trial.Trial, error) {
	return func(ctx context.Context, e *env) (t trial.Trial, err error) {
		l, addrs := e.lab, manyAddresses(n)
		if err := e.serve(ctx, "n2", addrs); err != nil {
			return t, err
		}
		if err := errors.Join(poll.Sleep(ctx, spfHoldTime), e.forgetFlushed(ctx, n)); err != nil {
			return t, err
		}
		moved := make(chan error, 1)
		watch, err := l.WatchRouteLoss("n3", e.routerID("n2"), func() { moved <- l.SetAddresses("n3", addrs, true) })
		if err != nil {
			return t, err
		}
		e.deferUndo(func() error { watch.Close(); return l.SetAddresses("n3", addrs, false) })
		return trial.Trial{
			ICMP:   addrs,
			Window: time.Second, // the addresses are there before the client knows that a probe was lost
			Fault:  func(context.Context) error { return l.Unplug("n2") },
			Done:   result(moved),
		}, nil
	}
}

// result waits for a floor's reaction to the fault.
func result(done <-chan error) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case err := <-done:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// serve gives a host addresses, and waits until the client has a route to them.
func (e *env) serve(ctx context.Context, host string, addrs []netip.Addr) error {
	if err := e.lab.SetAddresses(host, addrs, true); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, e.limit)
	defer cancel()
	return e.lab.WaitRoute(ctx, "cl", addrs[len(addrs)-1])
}

// floorCrash kills the service's process, and restarts it as soon as it has exited. It measures only the exit of one
// process and the start of the next.
func floorCrash(ctx context.Context, e *env) (t trial.Trial, err error) {
	var running *exec.Cmd
	start := func() error {
		running = exec.Command(e.lab.EchoProgram(), web.String())
		return lab.InNamespace(e.lab.NodeNamespace("n2"), running.Start)
	}
	kill := func() error {
		if running.Process == nil {
			return nil
		}
		err := running.Process.Kill()
		_ = running.Wait() // reports that the process was killed
		return err
	}
	if err := e.serve(ctx, "n2", []netip.Addr{web}); err != nil {
		return t, err
	}
	e.deferUndo(func() error { return e.lab.SetAddresses("n2", []netip.Addr{web}, false) })
	e.deferUndo(kill)
	return trial.Trial{
		UDP:    netip.AddrPortFrom(web, echo.UDPPort),
		Fault:  func(context.Context) error { return errors.Join(kill(), start()) },
		Window: time.Second,
	}, start()
}
