package host

import "time"

// clock is a host's view of time. Its boot-time clock may drift, and its wall clock is arbitrary.
type clock struct {
	at   time.Duration // true time of the last change
	boot time.Duration // the boot-time clock at that moment
	wall time.Time
	ppm  int64 // drift; positive is fast
}

const million = 1_000_000

// elapsed is how far the clock has gone since its last change.
func (c *clock) elapsed(now time.Duration) time.Duration { return c.measures(now - c.at) }

// measures converts a duration in true time to this clock.
func (c *clock) measures(d time.Duration) time.Duration { return d + d*time.Duration(c.ppm)/million }

// bootTime reads the boot-time clock.
func (c *clock) bootTime(now time.Duration) time.Duration { return c.boot + c.elapsed(now) }

// wallTime reads the wall clock.
func (c *clock) wallTime(now time.Duration) time.Time { return c.wall.Add(c.elapsed(now)) }

// when is the first true time at which the boot-time clock shows t.
func (c *clock) when(t time.Duration) time.Duration {
	d := t - c.boot
	at := c.at + c.lasts(d)
	for c.bootTime(at) < t {
		at++
	}
	return at
}

// lasts converts a duration on this clock to true time.
func (c *clock) lasts(d time.Duration) time.Duration {
	return d - d*time.Duration(c.ppm)/time.Duration(million+c.ppm)
}

// change brings the clock up to now, so that its speed may be changed.
func (c *clock) change(now time.Duration) {
	c.boot, c.wall, c.at = c.bootTime(now), c.wallTime(now), now
}

// stoodStill skips the time since a pause began, during which the clocks did not advance.
func (c *clock) stoodStill(since, now time.Duration) {
	c.boot, c.wall, c.at = c.bootTime(since), c.wallTime(since), now
}
