package quorum

import (
	"context"
	"fmt"
	"time"

	"srr/internal/config"
	"srr/internal/fencing/watchdog"
)

// checkWatchdog rejects a reload that turns the watchdog on while a shorter lease than the file's is in force.
func checkWatchdog(next *config.Config) error {
	if s := next.WatchdogSettings(); s.Mode != watchdog.Off && s.Timeout == 0 {
		return fmt.Errorf("watchdog: %s needs a lease of at least %s, and %s is in force: restart srrd to apply the new lease", s.Mode, watchdog.MinLease, next.Quorum.Lease)
	}
	return nil
}

// setWatchdog passes the settings to the enforcer, which gets them with its next list.
func (l *leases) setWatchdog(c *config.Config) {
	l.watchdog = c.WatchdogSettings()
	l.enforcer.SetWatchdog(l.watchdog)
}

// releaseToCore lets the core use new leases once the enforcer has acknowledged them, and feeds a required watchdog.
func (l *leases) releaseToCore() {
	if !l.acknowledged {
		return
	}
	if s := l.enforcer.Watchdog(); s.Permits(l.watchdog) {
		l.acknowledged = false
		l.driver.Armed()
	}
}

// flushTimeout bounds the wait for the lease goroutine when srrd exits.
const flushTimeout = 2 * time.Second

// Flush applies the last wishes of the core, after the loop has ended. A stopped service that stayed in the enforcer's
// list would make the watchdog reset the node.
func (q *Quorum) Flush() {
	l := q.leases()
	if l == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	err := l.do(ctx, func(time.Duration) {
		select {
		case l.wanted = <-l.wants:
			l.applyWants()
		default:
		}
		if n := len(l.driver.Enforced()); n > 0 && l.watchdog.Mode == watchdog.Required {
			q.host.Log.Warn("strict services have not stopped: the watchdog resets this node unless another srrd renews their leases in time", "leases", n)
		}
	})
	if err != nil {
		q.host.Log.Warn("the enforcer may not know which services have stopped", "err", err)
	}
}
