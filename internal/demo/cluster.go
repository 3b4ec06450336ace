// Package demo serves the real console on a simulated cluster, for srrd demo. The nodes are those of package sim, which
// run the real core and the real lease protocol, paced by the wall clock. The package opens one listener on loopback. It
// touches no file, runs no program and makes no connection.
package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"srr/internal/api"
	"srr/internal/console"
	"srr/sim/host"
	"srr/sim/script"
)

const (
	// tick is the step in which the simulation follows the clock.
	tick = 200 * time.Millisecond
	// maxStep is the largest difference between the clock and the simulation that is not taken for a jump of the clock.
	maxStep = 5 * time.Second
	// warmUp is how long the cluster has been running when the demo begins.
	warmUp = 3 * time.Minute
)

// cluster is the simulation. It implements console.Simulation.
type cluster struct {
	epoch   time.Time // the wall time at which the simulation's time is zero
	members []*member // the servers

	mu      sync.Mutex // also guards the members' state
	world   *script.World
	cut     map[string]bool // the switches that are off
	mirror  replicas
	shown   *member         // the server whose console is shown
	showing context.Context // ends when that changes, or the server stops
	hide    context.CancelFunc
}

// newCluster returns a cluster that is at rest at the time now.
func newCluster(now time.Time) (c *cluster, err error) {
	c = &cluster{epoch: now.Round(0).Add(-warmUp), cut: map[string]bool{}, mirror: newReplicas()}
	c.world, err = boot(c.epoch, c.observe)
	if err != nil {
		return nil, err
	}
	for _, name := range servers {
		c.members = append(c.members, newMember(c, c.world.Host(name)))
	}
	c.showing, c.hide = context.WithCancel(context.Background())
	for at := time.Second; at <= warmUp; at += time.Second {
		if err := c.advance(c.epoch.Add(at)); err != nil {
			return nil, err
		}
	}
	return c, c.Visit(firstConsole)
}

// member returns the server of that name or router ID, or nil.
func (c *cluster) member(name string) *member {
	for _, m := range c.members {
		if m.host.Name == name || m.host.ID.String() == name {
			return m
		}
	}
	return nil
}

// observe passes the events of the cores to the journals.
func (c *cluster) observe(e *host.Effect) {
	if m := c.member(e.Host.Name); m != nil && e.Kind == host.Said {
		m.record(e.Event)
	}
}

// advance runs the simulation until the time now.
func (c *cluster) advance(now time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.skipJump(now)
	if !c.world.Queue.Run(max(now.Sub(c.epoch), c.world.Queue.Now()), func() bool { return false }) {
		return errors.New("the simulation is in a livelock")
	}
	c.settle()
	return nil
}

// skipJump sets the simulated wall clocks if this computer was suspended or its clock was set. No simulated time passes.
func (c *cluster) skipJump(now time.Time) {
	jump := now.Sub(c.epoch) - c.world.Queue.Now()
	if jump.Abs() <= maxStep {
		return
	}
	c.epoch = c.epoch.Add(jump)
	for _, h := range c.world.Hosts {
		h.SetWall(jump)
	}
}

// settle derives everything that the simulator does not model, and publishes the result. The caller holds the lock.
func (c *cluster) settle() {
	c.mirror.step(c.members)
	for _, m := range c.members {
		m.publish()
	}
	if c.shown != nil && c.reachable(c.shown) {
		return
	}
	if i := slices.IndexFunc(c.members, c.reachable); i >= 0 {
		c.show(c.members[i])
	} else if i := slices.IndexFunc(c.members, (*member).awake); i >= 0 {
		c.show(c.members[i])
	} else {
		c.hide()
	}
}

// reachable reports whether a browser at the client could open the console of a server.
func (c *cluster) reachable(m *member) bool {
	return m.awake() && c.world.Net.Router(client).Joined(m.host.Router)
}

func (c *cluster) show(m *member) {
	if m == c.shown && c.showing.Err() == nil {
		return
	}
	c.hide()
	c.shown = m
	c.showing, c.hide = context.WithCancel(context.Background())
}

// console returns the server whose console is shown, and a context that ends when it no longer is.
func (c *cluster) console() (*member, context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.shown, c.showing
}

// Visit implements console.Simulation.
func (c *cluster) Visit(node string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.member(node)
	switch {
	case m == nil:
		return fmt.Errorf("server %q: %w", api.Truncate(node, 64), api.ErrNotFound)
	case !c.reachable(m):
		return &api.Refusal{Rule: "unreachable", Text: "the simulated client cannot reach " + m.host.Name, Advice: "restore its power and its links"}
	}
	c.show(m)
	return nil
}

// Outage implements console.Simulation.
func (c *cluster) Outage() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.shown.awake() {
		return nil
	}
	return console.NoServer
}

// Switches implements console.Simulation.
func (c *cluster) Switches() (power, cables []console.Switch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range machines {
		power = append(power, console.Switch{Name: name, On: !c.cut[name]})
	}
	for _, l := range links {
		cables = append(cables, console.Switch{Name: l.name(), On: !c.cut[l.name()]})
	}
	return power, cables
}

// bootTime is how long srrd needs at most to respond after the power has returned.
const bootTime = 200 * time.Millisecond

// Flip implements console.Simulation.
func (c *cluster) Flip(name string, on bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var lines []string
	power, carrier := "power-off ", "link-down "
	if on {
		power, carrier = "power-on ", "link-up "
	}
	if slices.Contains(machines, name) {
		lines = []string{power + name}
	} else if i := slices.IndexFunc(links, func(l link) bool { return l.name() == name }); i >= 0 {
		lines = []string{carrier + links[i].a + " " + name, carrier + links[i].b + " " + name}
	} else {
		return fmt.Errorf("switch %q: %w", api.Truncate(name, 64), api.ErrNotFound)
	}
	for _, line := range lines {
		if err := c.world.Do(line); err != nil {
			return err
		}
	}
	c.cut[name] = !on
	if on && !c.shown.awake() { // The next page must find a console. The clock catches up.
		c.world.Queue.Run(c.world.Queue.Now()+bootTime, func() bool { return false })
	}
	c.settle()
	return nil
}
