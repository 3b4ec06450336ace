//go:build lab

package cluster

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/echo"
	"srr/lab/labtest"
	"srr/lab/probe"
)

// drainFor is the drain time of the service whose connections drain.
const drainFor = 3 * time.Second

// TestOverlap moves real servers that may run twice for a moment, between a LAN and a node behind
// another router.
func TestOverlap(t *testing.T) {
	f := newLab(t, "two", "hello")
	server := func(name string, addr netip.Addr, more ...string) Service {
		return Service{Name: name, On: Equal("n1", "n2", "n3"), Settings: append(more,
			fmt.Sprintf("addresses: [%s]", addr), fmt.Sprintf("run: [%s, %q]", f.Lab.EchoProgram(), addr), "check: {tcp: 80}", "overlap: true")}
	}
	f.start(Config{Services: []Service{
		server("echo", lab.ServiceAddr(0)), server("web", lab.ServiceAddr(1), "drain-for: "+drainFor.String()),
	}})
	f.Must(f.k.Settled(f.Ctx))
	labtest.Run(f, "no packet is lost", (*fixture).losesNothing)
	labtest.Run(f, "the next node's zebra hangs", (*fixture).awaitsRoute)
	labtest.Run(f, "the holder's zebra hangs", (*fixture).awaitsBetterRoute)
	labtest.Run(f, "a connection drains", (*fixture).drains)
	labtest.Run(f, "a connection stays too long", (*fixture).drainEnds)
}

// after is the host that a service is moved to next.
var after = map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}

// left waits until a host has withdrawn a service for another one.
func (f *fixture) left(service, from, to string) {
	f.Helper()
	f.Eventually(service+" to leave "+from+" for "+to, func() bool {
		return f.state(from, service) != "active/started" && f.k.Holder(f.Ctx, service) == to
	})
}

func (f *fixture) losesNothing() {
	const moves = 50
	on := f.k.Holder(f.Ctx, "echo")
	f.withoutLoss(func() {
		for range moves {
			f.Must(f.k.Move(f.Ctx, "echo", after[on]))
			f.left("echo", on, after[on])
			on = after[on]
		}
	})
}

// awaitsRoute: the holder waits for the route of the next node, not for its record. A node that has noticed the fault
// gives up services without a route, and starts nothing until zebra is back.
func (f *fixture) awaitsRoute() {
	on := f.k.Holder(f.Ctx, "echo")
	next := after[on]
	shows := func(host, text string, command ...string) {
		f.Eventually(host+" to say "+text, func() bool {
			out, _ := f.Srrctl(host, command...)
			return strings.Contains(out, text)
		})
	}
	f.withoutLoss(func() {
		f.Must(f.Lab.Signal(next, "zebra", syscall.SIGSTOP))
		f.Must(f.k.Move(f.Ctx, "echo", next))
		shows(next, "ospfd receives nothing from zebra", "status")
		f.left("echo", next, on)
	})
	// zebra catches up with an address that came and went, so routers may have that route for a moment.
	f.Must(f.Lab.Signal(next, "zebra", syscall.SIGCONT))
	f.left("echo", on, next)
}

// awaitsBetterRoute: a holder that cannot withdraw its route serves until routers prefer the next node's.
func (f *fixture) awaitsBetterRoute() {
	on := f.k.Holder(f.Ctx, "echo")
	f.Must(f.Lab.Signal(on, "zebra", syscall.SIGSTOP))
	f.Eventually("the alarm", func() bool {
		out, _ := f.Srrctl(on, "status")
		return strings.Contains(out, "ospfd receives nothing from zebra")
	})
	f.withoutLoss(func() {
		f.Must(f.k.Move(f.Ctx, "echo", after[on]))
		f.left("echo", on, after[on])
		<-time.After(time.Second) // the old route is still there
		f.Must(f.Lab.Signal(on, "zebra", syscall.SIGCONT))
	})
}

// withoutLoss does something while the client sends 1,000 packets a second.
func (f *fixture) withoutLoss(do func()) {
	// UDP is answered by the process, and not by the kernel. An answer that is late is not lost.
	p, err := probe.Start(probe.Config{
		Namespace: f.Lab.NodeNamespace("cl"), Targets: []netip.Addr{lab.ServiceAddr(0)},
		Interval: time.Millisecond, Grace: 2 * time.Second, UDPPort: echo.UDPPort,
	})
	f.Must(err)
	// The first announcement may still be on its way to the routers. Losses until then are not caused by a move.
	f.Eventually("answers", func() bool { return p.Answered(0) })
	began := time.Now()
	do()
	f.Must(f.k.Settled(f.Ctx))
	results, err := p.Stop()
	f.Must(err)
	r := results[0]
	f.Logf("%d packets: no answer for %s", r.Sent, r.Dark(began))
	if r.Dark(began) > 0 {
		f.Errorf("packets were lost after %s: %+v", began, r.Gaps)
	}
}

// connection is a client connection that stays open between requests.
type connection struct {
	net.Conn
	answers *bufio.Reader
}

func (f *fixture) connect() connection {
	f.Helper()
	c, err := f.Lab.Dial("cl")(f.Ctx, "tcp", netip.AddrPortFrom(lab.ServiceAddr(1), echo.HTTPPort).String())
	f.Must(err)
	f.Cleanup(func() { _ = c.Close() })
	return connection{c, bufio.NewReader(c)}
}

// request returns the host that answers.
func (c connection) request() (string, error) {
	_ = c.SetDeadline(time.Now().Add(30 * time.Second))
	if _, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: web\r\n\r\n"); err != nil {
		return "", err
	}
	r, err := http.ReadResponse(c.answers, nil)
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	host, err := io.ReadAll(r.Body)
	return strings.TrimSpace(string(host)), err
}

// moveUnder opens a connection, and moves its server away until the next host is prepared.
func (f *fixture) moveUnder() (c connection, from string, asked time.Time) {
	f.Helper()
	from, c = f.k.Holder(f.Ctx, "web"), f.connect()
	_, err := c.request()
	f.Must(err)
	asked = time.Now()
	f.Must(f.k.Move(f.Ctx, "web", after[from]))
	f.Eventually("the next host to start it", func() bool { return f.state(after[from], "web") == "active/started" })
	return c, from, asked
}

// drains: the connection is served while both run, and the address moves as soon as it is closed.
func (f *fixture) drains() {
	c, from, asked := f.moveUnder()
	for time.Since(asked) < drainFor/3 {
		if host, err := c.request(); err != nil || host != from {
			f.Fatalf("%s after the move, %q answers instead of %s: %v", time.Since(asked), host, from, err)
		}
		time.Sleep(10 * time.Millisecond)
	}
	f.Must(c.Close())
	f.left("web", from, after[from])
	if !f.hasEvent(from, asked, "no connection is open") {
		f.Errorf("%s has not noticed that the connection was closed", from)
	}
	f.Eventually(from+" to stop it", func() bool { return f.state(from, "web") == "active/stopped" })
	if host, err := f.connect().request(); err != nil || host != after[from] {
		f.Errorf("a new connection is answered by %q: %v", host, err)
	}
}

// drainEnds: a connection gets the whole drain time, and then a reset, so that its client does not hang.
func (f *fixture) drainEnds() {
	c, from, asked := f.moveUnder()
	var err error
	f.Eventually("the end of the connection", func() bool {
		_, err = c.request()
		return err != nil
	})
	f.Logf("after %s: %v", time.Since(asked).Round(time.Millisecond), err)
	if time.Since(asked) < drainFor || !errors.Is(err, syscall.ECONNRESET) {
		f.Errorf("want a reset, and not within %s", drainFor)
	}
	f.left("web", from, after[from])
}

func (f *fixture) hasEvent(host string, since time.Time, detail string) bool {
	for _, e := range f.events(host, "web", since) {
		if strings.Contains(e.Detail, detail) {
			return true
		}
	}
	return false
}
