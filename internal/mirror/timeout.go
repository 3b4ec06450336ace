package mirror

import (
	"cmp"
	"fmt"
	"time"
)

const (
	// DefaultTimeout is how long a replica may take to respond before writes continue without it.
	DefaultTimeout = 2 * time.Second
	// localTimeout is the timeout of the primary's local replica, whose failure forces a failover.
	localTimeout = 10 * time.Second
	// stallThreshold is a gap between two steps that only occurs if this process was stalled. Responses may then be
	// waiting for it, so the gap does not count against the replicas.
	stallThreshold = 500 * time.Millisecond
)

// Settings are configured by operators, and may change while the disk is in use.
type Settings struct {
	Timeout     time.Duration // 0: DefaultTimeout
	VerifyEvery time.Duration // 0: never
}

// Configure applies new settings.
func (h *Primary) Configure(s Settings) {
	s.Timeout = cmp.Or(s.Timeout, DefaultTimeout)
	h.settings = s
}

// clock sets the current time. A stall of this process does not count toward the replicas' timeouts.
func (h *Primary) clock(now time.Duration) {
	if pause := now - h.now; pause >= stallThreshold {
		for _, p := range h.inFlight {
			if p.at += pause; p.first != 0 {
				p.first += pause
			}
		}
	}
	h.now = now
}

// expire evicts the replicas that have not responded to an op in time.
func (h *Primary) expire(p *pending) {
	for _, c := range h.peers {
		if p.awaiting&h.required()&c.bit() == 0 || c.evicting {
			continue
		}
		switch limit := h.timeoutFor(c, p); {
		case p.reading&c.bit() != 0 || c == h.local && (p.Kind == Repair || p.Kind == Compare):
			// A disk may take many seconds to give up on a sector, which is no fault of the target.
			if h.now >= p.at+localTimeout && h.hasGoodPeer() {
				h.evict(h.local, fmt.Errorf("a read has not returned for %v", localTimeout))
			}
		case h.now >= p.at+limit:
			if p.Kind == Compare { // It may hang on a bad sector, which a write remaps.
				c.backlog.add(p.Off, p.Length)
			}
			h.evict(c, fmt.Errorf("no answer for %v", limit))
		}
	}
}

func (h *Primary) timeoutFor(c *peer, p *pending) time.Duration {
	if c == h.local || c.connected && p.Kind == Zero && p.Length > MaxPiece {
		return max(localTimeout, h.settings.Timeout)
	}
	return h.settings.Timeout
}

const (
	// slowResponse is the lag behind the fastest replica from which a response counts as slow.
	slowResponse = 400 * time.Millisecond
	// slowTotal is how long applications must wait for slow responses, within two sweeps, before that is reported.
	slowTotal = 5 * time.Second
)

// lag tracks how long applications wait for a replica that responds late, but within the timeout.
type lag struct {
	waited [2]time.Duration // before and since the last sweep
	until  time.Duration    // the end of the period already counted
	last   time.Duration
}

func (l *lag) observe(first, now time.Duration) {
	if now-first >= slowResponse {
		l.waited[1] += now - max(first, l.until)
		l.until, l.last = now, now-first
	}
}

func (l *lag) age() { l.waited = [2]time.Duration{l.waited[1]} }

// slow returns the replica's latest lag, or 0 if it is not slow.
func (l *lag) slow() time.Duration {
	if l.waited[0]+l.waited[1] < slowTotal {
		return 0
	}
	return l.last
}
