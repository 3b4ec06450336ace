package bench

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"srr/lab/trial"
)

// A host's own address is a floor of a lost link and a lost router: its route changes with the paths,
// and waits for no external LSA.

func floorLinkDown(ctx context.Context, e *env) (trial.Trial, error) {
	return e.linkDown(e.routerID("n1")), wait(ctx, spfRests)
}

func floorRouterOff(ctx context.Context, e *env) (trial.Trial, error) {
	return e.routerOff(e.routerID("n2")), wait(ctx, spfRests)
}

// floorLinkDownExternal asks an address that is announced as a service's is. Routers would take a second
// for that, so it gets other tags as soon as the kernel of n1 has a way round the link, in a
// session with ospfd that is open already.
func floorLinkDownExternal(ctx context.Context, e *env) (t trial.Trial, err error) {
	if err := errors.Join(e.serve(ctx, "n1", []netip.Addr{dual}), wait(ctx, spfRests)); err != nil {
		return t, err
	}
	e.afterwards(func() error { return e.lab.SetAddresses("n1", []netip.Addr{dual}, false) })
	link, err := usedLink(e, dual)
	if err != nil {
		return t, err
	}
	conn, err := net.Dial("unix", e.lab.Path("n1", "run", "frr", "ospfd.vty"))
	if err != nil {
		return t, err
	}
	e.afterwards(conn.Close)
	if err := typeLines(conn, "enable", "configure terminal", "route-map lab-services permit 10", "set tag 1"); err != nil {
		return t, err
	}
	tagged := make(chan error, 1)
	watch, err := e.lab.WatchNewRoute("n1", link.Addr, func() { tagged <- retag(conn) })
	if err != nil {
		return t, err
	}
	e.afterwards(func() error { watch.Close(); return nil })
	t = e.linkDown(dual)
	t.Done = result(tagged)
	return t, nil
}

// retag goes on for a while: nobody tells when a router has computed its paths, and a tag that comes
// before that is of no use.
func retag(vty net.Conn) error {
	for tag := 2; tag < 20; tag++ {
		if err := typeLines(vty, fmt.Sprint("set tag ", tag)); err != nil {
			return err
		}
		time.Sleep(2 * time.Millisecond)
	}
	return nil
}

// typeLines has a daemon of FRR run commands, each of which it answers with three NULs and its status.
func typeLines(vty net.Conn, lines ...string) error {
	answers := bufio.NewReader(vty)
	for _, line := range lines {
		var end [3]byte
		err := vty.SetDeadline(time.Now().Add(5 * time.Second))
		if err == nil {
			_, err = vty.Write([]byte(line + "\x00"))
		}
		if err == nil {
			_, err = answers.ReadBytes(0)
		}
		if err == nil {
			_, err = io.ReadFull(answers, end[:])
		}
		if err == nil && end[2] != 0 {
			err = fmt.Errorf("status %d", end[2])
		}
		if err != nil {
			return fmt.Errorf("type %q: %w", line, err)
		}
	}
	return nil
}
