package enforcer

import (
	"time"

	"srr/internal/fencing/watchdog"
)

// feed applies the watchdog's rules to the list, reports a changed status, and returns when to call it again.
func (g *guard) feed() (again time.Duration) {
	end := g.units.firstEnd() // before the clock is read: a pause in between must not permit a late feed
	was := g.feeder.Status()
	again = g.feeder.Step(bootTime(), g.watchdog, end)
	is := g.feeder.Status()
	if is == was {
		return again
	}
	g.logWatchdog(&was, &is)
	g.untold = g.untold || is.Expiries > was.Expiries && len(g.sessions) == 0
	for c := range g.sessions {
		c.send(report{Watchdog: &is, Unasked: true})
	}
	return again
}

func (g *guard) logWatchdog(was, is *watchdog.Status) {
	switch device := is.Settings.Device; {
	case is.Expiries > was.Expiries:
		g.log.Warn("the watchdog would have reset this node: a lease was running out, and its services were not verified to have stopped")
	case is.Settings.Mode != watchdog.Required:
	case is.Fault != "" && is.Fault != was.Fault:
		g.log.Error("the watchdog cannot be used", "err", is.Fault)
	case is.Feeding && !was.Feeding:
		g.log.Info("the watchdog is armed", "device", device, "timeout", is.Settings.Timeout)
	case is.Armed && was.Feeding && !is.Feeding:
		g.log.Error("the watchdog is no longer fed: it resets this node unless the lease is renewed or its services stop", "within", is.Settings.Timeout)
	case was.Armed && !is.Armed:
		g.log.Info("the watchdog is disarmed", "device", device)
	}
}

// watchdogStatus returns the status for a report.
func (g *guard) watchdogStatus() *watchdog.Status {
	s := g.feeder.Status()
	return &s
}

// firstEnd returns the earliest end of a lease; 0: there is none. A killed unit counts, because only srrd can verify
// that it has stopped.
func (l list) firstEnd() (end time.Duration) {
	for _, g := range l {
		if at := g.deadlines(); at.Kill != 0 && (end == 0 || at.End < end) {
			end = at.End
		}
	}
	return end
}

// SetWatchdog changes the settings of the watchdog. They are sent with the next Set.
func (c *Client) SetWatchdog(s watchdog.Settings) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.settings = s
}

// Watchdog returns the status that the enforcer has last reported, at the latest with its acknowledgement of a Set.
func (c *Client) Watchdog() watchdog.Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.watchdog
}

// noteWatchdog stores the status of a report, which is nil if the enforcer's version has no watchdog. The caller holds
// the lock.
func (c *Client) noteWatchdog(s *watchdog.Status) {
	if s == nil {
		s = &watchdog.Status{Settings: c.settings, Fault: "the running enforcer is of a version without a watchdog, and could not be replaced: see journalctl -t srrd, then restart srrd"}
	}
	c.watchdog = *s
}

// lostWatchdog notes that the enforcer is no longer known to feed the device.
func (c *Client) lostWatchdog() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watchdog.Feeding = false
}

// disarm sends an empty list, and waits for the acknowledgement. An enforcer that is killed leaves its watchdog armed.
func (l *link) disarm() {
	_ = l.conn.SetDeadline(time.Now().Add(responseTimeout)) // it fails only on a closed connection
	if l.hello.Watchdog == nil || l.out.Encode(request{Number: 1, List: true}) != nil {
		return
	}
	for {
		var n report
		if l.in.Decode(&n) != nil || n.Number == 1 {
			return
		}
	}
}
