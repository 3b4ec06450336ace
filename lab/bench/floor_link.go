package bench

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"srr/internal/frr/vty"
	"srr/lab/poll"
	"srr/lab/trial"
)

// A host's own address is a floor of a lost link and a lost router: its route changes with the paths,
// and waits for no external LSA.

func floorLinkDown(ctx context.Context, e *env) (trial.Trial, error) {
	return e.linkDown(e.routerID("n1")), poll.Sleep(ctx, spfHoldTime)
}

func floorRouterOff(ctx context.Context, e *env) (trial.Trial, error) {
	return e.routerOff(e.routerID("n2")), poll.Sleep(ctx, spfHoldTime)
}

// floorLinkDownExternal probes an address that is announced like a service's. Routers would take a second to reroute
// it, so it is retagged as soon as n1's kernel has a route around the link, through an already open session with ospfd.
func floorLinkDownExternal(ctx context.Context, e *env) (t trial.Trial, err error) {
	if err := errors.Join(e.serve(ctx, "n1", []netip.Addr{dual}), poll.Sleep(ctx, spfHoldTime)); err != nil {
		return t, err
	}
	e.deferUndo(func() error { return e.lab.SetAddresses("n1", []netip.Addr{dual}, false) })
	link, err := usedLink(e, dual)
	if err != nil {
		return t, err
	}
	entry, err := vty.New(vty.Options{RunDir: e.lab.Path("n1", "run", "frr")}).Enter(ctx, vty.OSPFd, "route-map lab-services permit 10")
	if err != nil {
		return t, err
	}
	e.deferUndo(func() error { entry.Close(); return nil })
	if err := entry.Configure(ctx, "set tag 1"); err != nil {
		return t, err
	}
	tagged := make(chan error, 1)
	watch, err := e.lab.WatchNewRoute("n1", link.Addr, func() { tagged <- retag(ctx, entry) })
	if err != nil {
		return t, err
	}
	e.deferUndo(func() error { watch.Close(); return nil })
	t = e.linkDown(dual)
	t.Done = result(tagged)
	return t, nil
}

// retag repeats for a while: a router does not signal the end of its SPF run, and a tag that arrives earlier has no
// effect.
func retag(ctx context.Context, entry *vty.Section) error {
	for tag := 2; tag < 20; tag++ {
		if err := entry.Configure(ctx, fmt.Sprint("set tag ", tag)); err != nil {
			return err
		}
		time.Sleep(2 * time.Millisecond)
	}
	return nil
}
