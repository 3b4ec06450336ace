package enforcer

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"srr/internal/base/subprocess"
	"srr/internal/lease"
)

// Command is the name of the helper's command that is the fence; Run is what it does.
const Command = "fence-helper"

// guard is the fence itself. One goroutine owns it; what may take long, others do for it.
type guard struct {
	software string
	log      *slog.Logger
	requests chan func()

	units   list
	clients map[*client]bool
	alone   time.Duration // since when no srrd is connected
	aside   atomic.Int32  // what is under way that may take long
}

// linger is how long the fence waits for a srrd when it guards nothing.
const linger = 10 * time.Second

// Run guards what srrd asks for through a socket in the directory, and what another fence has
// guarded there, which it ends. It returns when there is neither a srrd nor anything to guard.
func Run(dir, software string, log *slog.Logger) error {
	harden(log)
	clock, err := newAlarm()
	if err != nil {
		return err
	}
	path := filepath.Join(dir, socket)
	g := &guard{software: software, log: log, requests: make(chan func()), clients: map[*client]bool{}, alone: bootTime()}
	old, _ := dial(path, nil) // with an error, too, there may be one: it hangs
	if old != nil {
		g.units = inherit(old.is.Units)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		g.run(clock)
	}()
	if old != nil {
		subprocess.KillPeer(old.conn, log)
		old.conn.Close()
	}
	l, err := subprocess.Listen(path)
	if err != nil {
		return err // srrd is told, and starts another one
	}
	go g.accept(l)
	subprocess.Ready(log)
	<-ended
	return nil
}

// inherit is what another fence has guarded. It may not have finished what it had begun, so
// that is done again.
func inherit(units []Unit) (l list) {
	for _, u := range units {
		at := u.At
		u.Done = Nothing
		l = append(l, &guarded{Unit: u, deadlines: func() lease.Deadlines { return at }})
	}
	return l
}

// Dismiss ends the fence that an earlier srrd has left in a run directory: nothing is strict here any
// more, and nobody would renew what it guards.
func Dismiss(dir string, log *slog.Logger) {
	_ = os.Remove(filepath.Join(dir, storedFile))                    // as a rule there is none
	if old, _ := dial(filepath.Join(dir, socket), nil); old != nil { // with an error, too, there may be one
		subprocess.KillPeer(old.conn, log)
		old.conn.Close()
	}
}

// run looks at the deadlines until nobody needs a fence any more.
func (g *guard) run(clock *alarm) {
	for {
		now := bootTime()
		stopped, again := g.units.look(now)
		g.stop(stopped)
		again = min(again, g.kill(now))
		if len(g.clients) == 0 {
			if now >= g.alone+linger && g.aside.Load() == 0 && g.units.over(now) {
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

// greet makes a srrd known, and tells it what is guarded.
func (g *guard) greet(c *client) {
	g.clients[c] = true
	hello := news{Software: g.software}
	for _, u := range g.units {
		one := u.Unit
		one.At = u.deadlines()
		hello.Units = append(hello.Units, one)
	}
	c.tell(hello)
}

func (g *guard) leave(c *client) {
	delete(g.clients, c)
	if len(g.clients) == 0 {
		g.alone = bootTime()
	}
}

// take replaces the list. What was begun for a unit of the same name is remembered.
func (g *guard) take(c *client, o *order) error {
	if o.List {
		old := make(map[string]*guarded, len(g.units))
		for _, u := range g.units {
			old[u.Name] = u
		}
		next := make(list, 0, len(o.Units))
		for _, e := range o.Units {
			if c.board == nil || e.Cell < 0 || e.Cell >= maxUnits {
				return fmt.Errorf("%s has no slot for its deadlines", e.Unit.Name)
			}
			u := &guarded{Unit: e.Unit, deadlines: func() lease.Deadlines { return c.board.read(e.Cell) }}
			u.Done = Nothing
			if was := old[u.Name]; was != nil {
				u.Done, u.course = was.Done, was.course
			}
			next = append(next, u)
		}
		g.units = next
	}
	c.tell(news{Number: o.Number})
	return nil
}

// tell lets every srrd know how far the end of a unit has come.
func (g *guard) tell(u *guarded) {
	for c := range g.clients {
		c.tell(news{Unit: u.Name, Done: u.Done})
	}
}
