package enforcer

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/base/subprocess"
	"srr/internal/fencing/watchdog"
	"srr/internal/fencing/watchdog/watchdogtest"
	"srr/internal/lease"
)

// TestWatchdogFollowsList runs an enforcer with a fake device in this process.
func TestWatchdogFollowsList(t *testing.T) {
	device := &watchdogtest.Device{Now: bootTime}
	g := &guard{
		software: subprocess.Build("1"), log: slog.New(slog.DiscardHandler), requests: make(chan func()),
		sessions: map[*session]bool{}, feeder: watchdog.NewFeeder(device),
	}
	go func() {
		for f := range g.requests {
			f()
		}
	}()
	c := idle(t, Options{Dir: t.TempDir(), Software: "1"})
	listener, err := subprocess.Listen(filepath.Join(c.opt.Dir, socket))
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		for conn, err := listener.AcceptUnix(); err == nil; conn, err = listener.AcceptUnix() {
			go g.serve(conn)
		}
	}()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go c.supervise(ctx, nil)

	settings := watchdog.Settings{Mode: watchdog.Required, Timeout: time.Minute}
	c.SetWatchdog(settings)
	at := bootTime() + time.Hour
	held := Unit{Name: "db", At: lease.Deadlines{Stop: at, Kill: at, End: at}}
	expired := Unit{Name: "old", At: lease.Deadlines{Stop: 1, Kill: 1, End: 1}}
	armed := func() (armed bool) {
		g.do(func() { _, armed = device.Expiry() })
		return armed
	}
	for i, step := range []struct {
		units          []Unit
		armed, permits bool
	}{{nil, false, false}, {[]Unit{held}, true, true}, {[]Unit{held, expired}, true, false}, {nil, false, false}, {[]Unit{held}, true, true}} {
		if err := <-c.Set(step.units); err != nil {
			t.Fatal(err)
		}
		if s := c.Watchdog(); armed() != step.armed || s.Permits(settings) != step.permits {
			t.Errorf("list %d: armed: %t, status %+v", i, armed(), s)
		}
	}
	l, err := dial(c.path(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer l.conn.Close()
	l.disarm()
	if armed() {
		t.Error("a dismissed enforcer leaves the device armed")
	}
}

func TestOldEnforcerHasNoWatchdog(t *testing.T) {
	c, settings := idle(t, Options{}), watchdog.Settings{Mode: watchdog.Required}
	c.SetWatchdog(settings)
	c.noteWatchdog(nil)
	if s := c.Watchdog(); s.Permits(settings) || s.Settings != settings || !strings.Contains(s.Fault, "version") {
		t.Errorf("%+v", s)
	}
}

// TestSuccessorInheritsWatchdog: an enforcer that replaces another one feeds the watchdog before srrd has connected.
func TestSuccessorInheritsWatchdog(t *testing.T) {
	c := idle(t, Options{Dir: t.TempDir()})
	connect := func() *link {
		startEnforcer(t, c.opt.Dir)
		l, err := dial(c.path(), c.memory)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.conn.Close() })
		return l
	}
	settings, at := watchdog.Settings{Mode: watchdog.Observe, Timeout: time.Minute}, bootTime()+time.Hour
	c.SetWatchdog(settings)
	c.Set([]Unit{{Name: "db", At: lease.Deadlines{Stop: at, Kill: at, End: at}}})
	first := connect()
	list, _ := c.nextRequest(0)
	if err := errors.Join(first.out.Encode(list), first.in.Decode(&report{})); err != nil {
		t.Fatal(err)
	}
	if s := connect().hello.Watchdog; s == nil || s.Settings != settings || !s.Feeding {
		t.Errorf("the successor reports %+v", s)
	}
}
