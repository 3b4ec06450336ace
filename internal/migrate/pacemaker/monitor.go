package pacemaker

import (
	"strconv"
	"strings"
	"time"

	"srr/internal/migrate"
)

const (
	checkLevel = "OCF_CHECK_LEVEL"
	// pacemakerTimeout is that of an operation without one.
	pacemakerTimeout = 20 * time.Second
)

// monitor is the one health check that stands for all monitors of a primitive. It is zero if there are none.
type monitor struct {
	interval, timeout time.Duration
	level             string
}

// recurs reports whether the operation monitors a running resource.
func (op operation) recurs() bool {
	return op.name == "monitor" && op.interval > 0 && !strings.EqualFold(op.settings.text("role"), "stopped")
}

func (op operation) depth() int {
	depth, _ := strconv.Atoi(op.parameters.text(checkLevel))
	return depth
}

// monitorOf takes the deepest monitor at the shortest interval, so that it misses no failure that Pacemaker found. The
// notes go to u.
func (c *cluster) monitorOf(r *resource, u *unit) (m monitor) {
	var deepest, fastest operation
	var monitors []operation
	for _, op := range c.operationsOf(r) {
		if op.name == "monitor" && op.interval > 0 {
			monitors = append(monitors, op)
		}
		if !op.recurs() {
			continue
		}
		if !fastest.recurs() || op.interval < fastest.interval {
			fastest = op
		}
		if !deepest.recurs() || op.depth() > deepest.depth() {
			deepest = op
		}
	}
	if !fastest.recurs() {
		return m
	}
	m.interval = migrate.Within(&u.notes, fastest.Place, "the interval", fastest.interval, intervalRange)
	if deepest.depth() == fastest.depth() {
		deepest = fastest
	} else {
		u.changed(deepest.Place, "the monitor of %s with %s=%d runs every %s: a service has one health check", r, checkLevel, deepest.depth(), m.interval)
	}
	m.level = deepest.parameters.text(checkLevel)
	if d := r.duration(deepest.settings["timeout"]); d > 0 {
		m.timeout = migrate.Within(&u.notes, deepest.Place, "the timeout", d, timeoutRange)
	}
	if len(monitors) > 1 {
		u.minor(r.Place, "the further monitors of %s: a service has one health check, here every %s", r, m.interval)
	}
	return m
}

// takeMonitors makes the health check of a service with an agent or a unit.
func (c *cluster) takeMonitors(s *service) {
	r, u := s.from, s.from.unit
	if r.class == "systemd" {
		u.notes.Add(migrate.Needless, r.Place, "a monitor for %s: srrd always follows the state of a unit", r)
		return
	}
	m := c.monitorOf(r, u)
	s.interval, s.checkTimeout = m.interval, m.timeout
	switch {
	case m.interval == 0 && r.isUnit():
	case m.interval == 0:
		u.minor(r.Place, "%s has no monitor; srrd monitors it at the interval that the agent advises, and recovers it", r)
	case r.isUnit(): // systemd does not call the status action of an init script
		s.checkCommand = r.statusCommand()
		s.checkTimeout = max(m.timeout, pacemakerTimeout)
	case m.level != "":
		s.parameters[checkLevel] = m.level
	}
}
