package tolerance

import (
	"testing"
	"time"
)

const s = time.Second

func TestTimers(t *testing.T) {
	for _, c := range []struct {
		tolerance, deadAfter, lease            time.Duration
		wantDeadAfter, wantLease, wantLifetime time.Duration
	}{
		{0, 7 * s, 10 * s, 7 * s, 10 * s, 5 * s},
		{0, 6 * s, 2 * s, 6 * s, 2 * s, 5 * s},
		{0, 60 * s, 10 * s, 60 * s, 10 * s, 58 * s},
		{0, time.Hour, 10 * s, time.Hour, 10 * s, 60 * s},
		{3 * s, 0, 10 * s, 0, 16 * s, 8 * s},
		{3 * s, 7 * s, 40 * s, 10 * s, 40 * s, 8 * s},
		{1500 * time.Millisecond, 7 * s, 4 * s, 9 * s, 13 * s, 7 * s},
		{120 * s, 7 * s, 10 * s, 127 * s, 250 * s, 125 * s},
	} {
		deadAfter, lease := DeadAfter(c.tolerance, c.deadAfter), Lease(c.tolerance, c.lease)
		lifetime := AddressLifetime(c.tolerance, c.deadAfter, 0)
		if deadAfter != c.wantDeadAfter || lease != c.wantLease || lifetime != c.wantLifetime {
			t.Errorf("%+v: dead-after %s, lease %s, lifetime %s", c, deadAfter, lease, lifetime)
		}
	}
}

// An address outlasts a tolerated stall, and expires before another node may take over and before systemd restarts srrd.
func TestOrder(t *testing.T) {
	for tolerance := time.Duration(0); tolerance <= 2*time.Minute; tolerance += 700 * time.Millisecond {
		for configured := 10 * s; configured <= 5*time.Minute; configured += 3300 * time.Millisecond {
			lease := Lease(tolerance, configured)
			for lifetime, takeover := range map[time.Duration]time.Duration{
				AddressLifetime(tolerance, configured, 0): DeadAfter(tolerance, configured),
				AddressLifetime(tolerance, 0, lease):      lease,
			} {
				if lifetime <= tolerance+s || lifetime+s > takeover || lifetime > HangLimit(tolerance) {
					t.Fatalf("tolerance %s, configured %s: lifetime %s, takeover after %s", tolerance, configured, lifetime, takeover)
				}
			}
		}
	}
}
