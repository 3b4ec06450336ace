package login

import (
	"net/netip"
	"time"
)

const (
	tryWindow = time.Minute
	// maxTries is how many invalid tokens one origin may present per window. A token has 128 bits and cannot be
	// guessed; the limit only sheds load.
	maxTries = 10
	// maxOrigins bounds memory. Further origins are not counted, so that an attacker with many addresses cannot lock
	// out all users.
	maxOrigins = 1024
)

// attemptLimiter counts invalid tokens by origin. At the limit, valid tokens from that origin are refused too.
type attemptLimiter struct {
	began time.Time
	wrong map[netip.Prefix]int
}

// allow reports whether the origin has an attempt left.
func (t *attemptLimiter) allow(now time.Time, origin netip.Prefix) bool {
	if t.wrong == nil || now.Sub(t.began) >= tryWindow {
		t.began, t.wrong = now, map[netip.Prefix]int{}
	}
	return t.wrong[origin] < maxTries
}

func (t *attemptLimiter) failed(origin netip.Prefix) {
	if t.wrong[origin] > 0 || len(t.wrong) < maxOrigins {
		t.wrong[origin]++
	}
}
