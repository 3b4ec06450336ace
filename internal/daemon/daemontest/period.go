package daemontest

import "time"

// period is the latest span of time in which a sampled condition has held. The zero value has never held.
type period struct {
	began, last time.Time
	holds       bool
}

func (p *period) note(holds bool) {
	if holds && !p.holds {
		p.began = time.Now()
	}
	if holds || p.holds {
		p.last = time.Now()
	}
	p.holds = holds
}

// heldWithin reports whether the condition holds, or has ended less than d ago.
func (p *period) heldWithin(d time.Duration) bool { return p.holds || time.Since(p.last) < d }

// hasHeldFor reports whether the condition holds, and has for longer than d.
func (p *period) hasHeldFor(d time.Duration) bool { return p.holds && time.Since(p.began) > d }

// hasCounted reports whether the condition has lasted for d, so recently that a node may still act on it.
func (p *period) hasCounted(d time.Duration) bool {
	return p.heldWithin(reconnectTime) && p.last.Sub(p.began) >= d
}

// periods has a period for each key.
type periods[K comparable] map[K]*period

func (all periods[K]) of(key K) *period {
	if all[key] == nil {
		all[key] = &period{}
	}
	return all[key]
}
