package config

import (
	"errors"

	"srr/internal/doctor"
	"srr/internal/fencing/watchdog"
	"srr/internal/fencing/watchdog/device"
)

// WatchdogSettings returns the settings for the enforcer. They are zero on a node without voters.
func (c *Config) WatchdogSettings() watchdog.Settings {
	if c.Watchdog == watchdog.Off || len(c.Quorum.Voters) == 0 {
		return watchdog.Settings{}
	}
	timeout := watchdog.TimeoutFor(c.Quorum.Lease, c.Quorum.StopTime)
	return watchdog.Settings{Mode: c.Watchdog, Device: c.WatchdogDevice, Timeout: timeout}
}

func (l *loader) watchdog(f *File, c *Config) {
	c.Watchdog, c.WatchdogDevice = watchdog.Modes[f.Watchdog], f.WatchdogDevice
	switch q := f.Quorum; {
	case c.Watchdog == watchdog.Off:
	case q == nil && !f.Shared:
		l.warnAt(l.where(&f.Watchdog), "add quorum and a strict service, or remove the key", "the watchdog guards only strict services, and there is no quorum")
	case q != nil && c.Quorum.Lease < watchdog.MinLease:
		l.failAt(l.where(&q.Lease, &f.Watchdog), "write at least "+watchdog.MinLease.String()+", or set watchdog: off",
			"a lease of %s is too short for watchdog: %s", q.Lease, c.Watchdog)
	}
}

// checkWatchdog examines the device without opening it. No finding prevents a start, since the node can still vote and
// run other services.
func (l *loader) checkWatchdog(f *File, c *Config) {
	s := c.WatchdogSettings()
	if s.Mode != watchdog.Required || s.Timeout == 0 {
		return
	}
	p, found := errors.AsType[doctor.Finding](device.Check(s.Device, s.Timeout))
	at := l.where(&f.WatchdogDevice, &f.Watchdog)
	switch {
	case !found:
	case p.Level < doctor.Fail:
		l.warnAt(at, p.Want, "%s, so this node starts no strict service", p.Is)
	default:
		l.problems = append(l.problems, Problem{Position: at, Message: p.Is, Hint: p.Want, Unvalidated: true})
	}
}
