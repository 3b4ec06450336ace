package linkwatch

import "time"

// exchange tracks the probes to one destination.
type exchange struct {
	unansweredSince time.Duration // 0: the last probe was answered, or none was sent
	waited          time.Duration // since then, as of the last step, without the stalls of this process
}

func (e *exchange) unanswered() bool { return e.unansweredSince != 0 }

func (e *exchange) sent(now time.Duration) {
	if !e.unanswered() {
		e.unansweredSince = now
	}
}

func (e *exchange) advance(now, stalled time.Duration) {
	if e.unanswered() {
		e.unansweredSince = min(e.unansweredSince+stalled, now)
		e.waited = max(e.waited, now-e.unansweredSince)
	}
}

// path is an exchange that can lead to a verdict: it is dead if it stays silent while that of another node works.
type path struct {
	exchange
	timeout     time.Duration // after which it is silent
	respondedAt time.Duration // 0: never
	verifying   exchange      // silent, while another node gets responses
	diedAt      time.Duration // 0: it is not dead; only a response ends the verdict
	confirmedAt time.Duration // when its responses count again after a verdict
}

func (p *path) dead() bool { return p.diedAt != 0 }

func (p *path) silent() bool { return p.waited >= p.timeout || p.dead() }

// retrying reports whether a probe is unanswered, but not for long.
func (p *path) retrying() bool { return p.unanswered() && !p.silent() }

// suspect reports whether the path is silent without a verdict.
func (p *path) suspect() bool { return p.silent() && !p.dead() }

// undecided reports whether probes are lost, and the other nodes may not have reported yet.
func (p *path) undecided() bool { return p.waited > 0 && p.waited < p.timeout+confirmAfter }

func (p *path) responded(now time.Duration) {
	if p.dead() {
		p.confirmedAt = now + confirmAfter
	}
	*p = path{timeout: p.timeout, respondedAt: now, confirmedAt: p.confirmedAt}
}

// judge accounts for the time since the last step.
func (p *path) judge(now, stalled time.Duration, worksElsewhere bool) {
	p.advance(now, stalled)
	if !p.suspect() || !worksElsewhere {
		p.verifying = exchange{}
		return
	}
	p.verifying.advance(now, stalled)
	p.verifying.sent(now)
	if p.verifying.waited >= verifyFor {
		p.diedAt = now
	}
}
