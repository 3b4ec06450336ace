package mirror

import (
	"cmp"
	"fmt"
	"time"
)

const (
	// DefaultTimeout is how long a replica may take to answer, before writes go on without it.
	DefaultTimeout = 2 * time.Second
	// localTimeout is the same for the primary's own replica, without which its service has to move.
	localTimeout = 10 * time.Second
	// stallThreshold is a pause between two steps that only a process makes which stood still. Answers wait
	// for it then, and nobody was silent.
	stallThreshold = 500 * time.Millisecond
)

// Settings are what operators configure. They may change while the disk is in use.
type Settings struct {
	Timeout     time.Duration // 0: DefaultTimeout
	VerifyEvery time.Duration // 0: never
}

// Configure takes new settings.
func (h *Primary) Configure(s Settings) {
	s.Timeout = cmp.Or(s.Timeout, DefaultTimeout)
	h.settings = s
}

// clock sets the time. While this process stood still nobody was silent: their answers wait for it.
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

// expire gives up the replicas that have not answered an op in time.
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
	// slowResponse is how much later than the fastest replica a slow one answers.
	slowResponse = 400 * time.Millisecond
	// slowTotal is how long programs have to wait for such answers, within two sweeps, before it is reported.
	slowTotal = 5 * time.Second
)

// lag tracks how long programs wait for a replica that answers late, but in time.
type lag struct {
	waited [2]time.Duration // before and since the last sweep
	until  time.Duration    // the end of what is counted
	last   time.Duration
}

func (l *lag) observe(first, now time.Duration) {
	if now-first >= slowResponse {
		l.waited[1] += now - max(first, l.until)
		l.until, l.last = now, now-first
	}
}

func (l *lag) age() { l.waited = [2]time.Duration{l.waited[1]} }

// slow is how late the replica answers; 0: it is not slow.
func (l *lag) slow() time.Duration {
	if l.waited[0]+l.waited[1] < slowTotal {
		return 0
	}
	return l.last
}
