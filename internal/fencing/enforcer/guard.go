package enforcer

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"srr/internal/agent/systemd"
	"srr/internal/base/subprocess"
	"srr/internal/fencing/watchdog"
	"srr/internal/fencing/watchdog/device"
	"srr/internal/lease"
)

// Command is the hidden subcommand that runs the enforcer; see Run.
const Command = "fence-helper"

// guard is the state of the enforcer process. One goroutine owns it; slow actions run in the background.
type guard struct {
	software string
	log      *slog.Logger
	requests chan func()

	conditions systemd.Conditions

	units     list
	sessions  map[*session]bool
	idleSince time.Duration // when the last srrd disconnected
	active    atomic.Int32  // number of running background actions

	feeder   *watchdog.Feeder
	watchdog watchdog.Settings // they come with the list, so a device is not touched before the list is known
	untold   bool              // no srrd has heard of an observed expiry yet
}

// linger is how long the enforcer waits for a srrd when it guards nothing.
const linger = 10 * time.Second

// Run is the enforcer process. It listens for srrd on a socket in dir, and takes over the units of a previous enforcer
// there, which it terminates. It returns when no srrd is connected and no unit needs guarding.
func Run(dir, software string, log *slog.Logger) error {
	harden(log)
	clock, err := newBootTimer()
	if err != nil {
		return err
	}
	path := filepath.Join(dir, socket)
	g := &guard{software: software, log: log, requests: make(chan func()), sessions: map[*session]bool{}, idleSince: bootTime()}
	g.conditions = systemd.ConditionsIn(dir)
	g.feeder = watchdog.NewFeeder(&device.Linux{Log: g.log})
	old, _ := dial(path, nil) // a hung enforcer yields a link and an error
	if old != nil {
		g.units = inherit(old.hello.Units)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		g.run(clock)
	}()
	if old != nil {
		subprocess.KillPeer(old.conn, log)
		old.conn.Close()
		if s := old.hello.Watchdog; s != nil { // only now is the device free
			g.do(func() { g.watchdog = s.Settings })
		}
	}
	l, err := subprocess.Listen(path)
	if err != nil {
		return err // srrd sees the failure and starts another enforcer
	}
	go g.accept(l)
	subprocess.Ready(log)
	<-ended
	return nil
}

// inherit builds the list from the units of a previous enforcer. Its steps may be unfinished, so they are repeated.
func inherit(units []Unit) (l list) {
	for _, u := range units {
		at := u.At
		u.Done = Nothing
		l = append(l, &guarded{Unit: u, deadlines: func() lease.Deadlines { return at }})
	}
	return l
}

// Dismiss terminates the enforcer that a previous srrd has left in a run directory. It is for a node without strict
// services, on which the guarded leases would never be renewed.
func Dismiss(dir string, log *slog.Logger) {
	_ = os.Remove(filepath.Join(dir, storedFile))                    // usually there is none
	if old, _ := dial(filepath.Join(dir, socket), nil); old != nil { // a hung enforcer yields a link and an error
		old.disarm()
		subprocess.KillPeer(old.conn, log)
		old.conn.Close()
	}
}

// run enforces the deadlines until the enforcer is no longer needed.
func (g *guard) run(clock *bootTimer) {
	for {
		feedAt := g.feed()
		now := bootTime()
		stopped, again := g.units.advance(now)
		g.stop(stopped)
		again = min(again, feedAt, g.kill(now))
		if len(g.sessions) == 0 {
			if now >= g.idleSince+linger && g.active.Load() == 0 && g.units.over(now) && !g.untold {
				g.feed() // srrd may have released the last lease since
				return
			}
			again = min(again, now+time.Second)
		}
		select {
		case <-clock.at(again):
		case f := <-g.requests:
			f()
		}
	}
}

// register adds a connection and sends it the guarded units.
func (g *guard) register(c *session) {
	g.sessions[c] = true
	hello := report{Software: g.software, Watchdog: g.watchdogStatus()}
	for _, u := range g.units {
		one := u.Unit
		one.At = u.deadlines()
		hello.Units = append(hello.Units, one)
	}
	c.send(hello)
}

func (g *guard) unregister(c *session) {
	delete(g.sessions, c)
	if len(g.sessions) == 0 {
		g.idleSince = bootTime()
	}
}

// apply replaces the list, if the request has one, and acknowledges it. A unit of the same name keeps its progress.
func (g *guard) apply(c *session, o *request) error {
	if o.List {
		old := make(map[string]*guarded, len(g.units))
		for _, u := range g.units {
			old[u.Name] = u
		}
		next := make(list, 0, len(o.Units))
		for _, e := range o.Units {
			if c.shared == nil || e.Cell < 0 || e.Cell >= maxUnits {
				return fmt.Errorf("%s has no slot for its deadlines", e.Unit.Name)
			}
			u := &guarded{Unit: e.Unit, deadlines: func() lease.Deadlines { return c.shared.read(e.Cell) }}
			u.Done = Nothing
			if was := old[u.Name]; was != nil {
				u.Done, u.killState = was.Done, was.killState
			}
			next = append(next, u)
		}
		g.units, g.watchdog, g.untold = next, o.Watchdog, false
		g.feed()
	}
	c.send(report{Number: o.Number, Watchdog: g.watchdogStatus()})
	return nil
}

// notify reports the step of a unit to every connected srrd.
func (g *guard) notify(u *guarded) {
	for c := range g.sessions {
		c.send(report{Unit: u.Name, Done: u.Done})
	}
}
