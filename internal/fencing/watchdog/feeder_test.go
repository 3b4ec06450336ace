package watchdog_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"srr/internal/fencing/watchdog"
	"srr/internal/fencing/watchdog/watchdogtest"
)

const second = time.Second

// bench runs a Feeder on virtual time, with a lease of 10 s.
type bench struct {
	*testing.T
	device   watchdogtest.Device
	feeder   *watchdog.Feeder
	settings watchdog.Settings
	now, end time.Duration
}

func newBench(t *testing.T, mode watchdog.Mode) *bench {
	b := &bench{T: t, now: time.Hour, settings: watchdog.Settings{Mode: mode, Device: "dog", Timeout: 5 * second}}
	b.device.Now = func() time.Duration { return b.now }
	b.feeder = watchdog.NewFeeder(&b.device)
	return b
}

func (b *bench) renew() { b.end = b.now + 10*second }

func (b *bench) run(d time.Duration) watchdog.Status {
	for until := b.now + d; ; {
		again := b.feeder.Step(b.now, b.settings, b.end)
		b.now = min(again, until)
		if again > until {
			return b.feeder.Status()
		}
	}
}

func (b *bench) replaceEnforcer() {
	b.device.ProcessDied()
	b.feeder = watchdog.NewFeeder(&b.device)
}

func (b *bench) wantResetJustInTime() {
	b.Helper()
	latest := b.end - watchdog.Lateness
	if at, armed := b.device.Expiry(); !armed || at > latest || at < latest-200*time.Millisecond {
		b.Errorf("armed: %t, expires %s before the lease ends", armed, b.end-at)
	}
}

func (b *bench) wantArmed(want bool) {
	b.Helper()
	if at, armed := b.device.Expiry(); armed != want || armed && at <= b.now {
		b.Errorf("armed: %t, expires in %s", armed, at-b.now)
	}
}

func TestTimeout(t *testing.T) {
	for lease, want := range map[time.Duration]time.Duration{
		2 * second: 0, watchdog.MinLease - time.Millisecond: 0, watchdog.MinLease: second, 5 * second: 2 * second, 10 * second: 5 * second, 31 * second: 15 * second,
	} {
		if got := watchdog.Timeout(lease); got != want {
			t.Errorf("Timeout(%s) = %s, want %s", lease, got, want)
		}
	}
}

func TestArmedOnlyWithLease(t *testing.T) {
	b := newBench(t, watchdog.Required)
	if s := b.run(time.Minute); s.Permits(b.settings) || b.device.Opens != 1 {
		t.Errorf("idle: %+v after %d opens", s, b.device.Opens)
	}
	b.wantArmed(false)
	for range 30 {
		b.renew()
		if s := b.run(second); !s.Permits(b.settings) {
			t.Fatalf("renewed: %+v", s)
		}
		b.wantArmed(true)
	}
	b.end = 0
	b.run(0)
	b.wantArmed(false)
}

// TestReplacementDoesNotDelayReset: the kernel feeds the device when an enforcer dies, and when the next one opens it.
func TestReplacementDoesNotDelayReset(t *testing.T) {
	for after := time.Duration(0); after < 9*second; after += 130 * time.Millisecond {
		b := newBench(t, watchdog.Required)
		b.renew()
		b.run(after)
		b.replaceEnforcer()
		b.run(time.Minute)
		b.wantResetJustInTime()
	}
}

func TestAfterLastFeed(t *testing.T) {
	for name, c := range map[string]struct {
		event func(*bench)
		armed bool
	}{
		"renewal":                 {(*bench).renew, true},
		"verified stop":           {func(b *bench) { b.end = 0 }, false},
		"stop under new enforcer": {func(b *bench) { b.replaceEnforcer(); b.end = 0 }, false},
		"turned off":              {func(b *bench) { b.settings = watchdog.Settings{} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, watchdog.Required)
			b.renew()
			b.run(8 * second)
			c.event(b)
			b.run(3 * second)
			b.wantArmed(c.armed)
		})
	}
}

func TestOtherDeviceDoesNotCancelReset(t *testing.T) {
	b := newBench(t, watchdog.Required)
	b.renew()
	b.run(6 * second)
	b.settings.Device = "other"
	b.run(time.Minute)
	b.wantResetJustInTime()
}

// TestLateWakeUp: an enforcer that has overslept the last feed must not even close the device.
func TestLateWakeUp(t *testing.T) {
	b := newBench(t, watchdog.Required)
	b.renew()
	b.run(3 * second)
	b.now += 2 * second
	b.run(time.Minute)
	if at, armed := b.device.Expiry(); !armed || at > b.end-watchdog.Lateness {
		t.Errorf("armed: %t, expires %s before the lease ends", armed, b.end-at)
	}
}

func TestUnusableDevice(t *testing.T) {
	for want, set := range map[string]func(*watchdogtest.Device){
		"nowayout":       func(d *watchdogtest.Device) { d.Unusable = errors.New("nowayout") },
		"busy":           func(d *watchdogtest.Device) { d.Busy = true },
		"has set 8s ins": func(d *watchdogtest.Device) { d.Shortest = 8 * second },
	} {
		b := newBench(t, watchdog.Required)
		set(&b.device)
		idle := b.run(second)
		b.renew()
		if s := b.run(second); !strings.Contains(idle.Fault, want) || s.Fault != idle.Fault || s.Permits(b.settings) {
			t.Errorf("%s: idle %+v, with a lease %+v", want, idle, s)
		}
		b.wantArmed(false)
		b.device, b.end = watchdogtest.Device{Now: b.device.Now}, 0
		if s := b.run(10 * second); s.Fault != "" {
			t.Errorf("%s: repaired: %+v", want, s)
		}
	}
}

func TestObserve(t *testing.T) {
	b := newBench(t, watchdog.Observe)
	b.renew()
	if s := b.run(8 * second); s.Expiries != 0 {
		t.Errorf("in time: %+v", s)
	}
	if s := b.run(time.Minute); s.Expiries != 1 || b.device.Opens != 0 {
		t.Errorf("too late: %+v after %d opens", s, b.device.Opens)
	}
}

// TestShorterLease: the old timeout leaves no time for feeding under the new lease, which must not delay the change.
func TestShorterLease(t *testing.T) {
	b := newBench(t, watchdog.Required)
	b.settings.Timeout, b.end = 15*second, b.now+30*second
	b.run(second)
	b.settings.Timeout = 5 * second
	for range 20 {
		b.renew()
		b.run(second)
	}
	b.wantArmed(true)
	b.run(time.Minute)
	b.wantResetJustInTime()
}
