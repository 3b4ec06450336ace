package watchdog

import (
	"fmt"
	"math"
	"time"
)

// Device is the kernel's watchdog interface. At most one device is open at a time.
type Device interface {
	// Check reports why a device is unusable, as far as that is known without opening it.
	Check(path string, timeout time.Duration) error
	// Open arms the device, which counts as a feed.
	Open(path string) error
	// SetTimeout returns the timeout that it reads back.
	SetTimeout(timeout time.Duration) (time.Duration, error)
	Feed() error
	// Close feeds the device once more, and leaves it armed.
	Close()
	// Disarm stops the device, and closes it.
	Disarm() error
}

// Never is the result of Step if nothing is due.
const Never = time.Duration(math.MaxInt64)

const (
	// closeMargin is how long before the last permitted feed the device is closed, since the process may wake up late.
	closeMargin = 100 * time.Millisecond
	// pollInterval is how often a Feeder that cannot feed an armed device looks for a renewal, or retries disarming it.
	pollInterval = 50 * time.Millisecond
	// checkInterval is how often an idle device is checked.
	checkInterval = 5 * time.Second
)

// Feeder applies the rules to a device. It is not safe for concurrent use.
type Feeder struct {
	real, device Device // device is real, or absent with Observe
	status       Status

	open    bool
	tested  bool          // the device has been opened, and has accepted the timeout
	fedAt   time.Duration // 0: not since it was disarmed, or since it expired with Observe
	checkAt time.Duration
}

// NewFeeder returns a Feeder in the mode Off.
func NewFeeder(d Device) *Feeder { return &Feeder{real: d, device: d} }

// Status returns the state after the last Step.
func (f *Feeder) Status() Status { return f.status }

// Step does what is due, and returns when to call it again. It must also be called when its arguments change, except
// for renewals. End is the earliest end of the leases whose services are not verified to have stopped; 0: there is none.
func (f *Feeder) Step(now time.Duration, s Settings, end time.Duration) (again time.Duration) {
	f.observe(now)
	if s != f.status.Settings {
		f.configure(now, s, end)
	}
	f.status.Feeding = false
	switch {
	case f.status.Settings.Mode == Off:
		return Never
	case end == 0:
		return f.idle(now)
	}
	return f.guard(now, end)
}

func (f *Feeder) observe(now time.Duration) {
	if s := &f.status; s.Settings.Mode == Observe && f.fedAt != 0 && now >= f.fedAt+s.Settings.Timeout {
		s.Expiries++
		f.fedAt = 0
	}
}

// configure changes the settings. Another device or timeout waits until the leases permit feeding it, since the change
// would otherwise cancel or delay the reset. The old timeout does not count: it may be too long for a new lease length.
func (f *Feeder) configure(now time.Duration, next Settings, end time.Duration) {
	old := f.status.Settings
	if old.Mode == Required && next.Mode == Required && end != 0 && now >= next.lastFeed(end)-closeMargin {
		return
	}
	if f.status.Armed {
		f.disarm()
	}
	f.status = Status{Settings: next, Expiries: f.status.Expiries}
	f.tested, f.fedAt, f.checkAt, f.device = false, 0, 0, f.real
	if next.Mode == Observe {
		f.device = absent{}
	}
}

// guard feeds the device for as long as the lease permits.
func (f *Feeder) guard(now, end time.Duration) (again time.Duration) {
	s := &f.status.Settings
	last := s.lastFeed(end)
	if now >= last-closeMargin {
		if f.open && now <= last { // Any later, closing would delay the reset.
			f.device.Close()
			f.open, f.fedAt = false, now
		}
		f.status.Armed = f.status.Armed || !f.tested // by a previous enforcer
		return now + pollInterval
	}
	var err error
	if f.open {
		err = f.device.Feed()
	} else {
		err = f.arm()
	}
	f.note(err)
	if err == nil {
		f.fedAt, f.status.Feeding = now, true
	}
	return min(now+min(s.Timeout/4, time.Second), last-closeMargin)
}

// idle disarms the device, and finds out whether it could be armed. A device is opened for that only until it has
// worked once. The first test also disarms a device that a previous enforcer has left armed.
func (f *Feeder) idle(now time.Duration) (again time.Duration) {
	s := &f.status
	switch {
	case s.Armed:
		f.disarm()
	case now < f.checkAt:
		return f.checkAt
	case f.tested && s.Fault == "":
		f.note(f.device.Check(s.Settings.Device, s.Settings.Timeout))
	default:
		f.note(f.arm())
		if f.open {
			f.disarm()
		}
	}
	if s.Armed && f.fedAt != 0 && now < f.fedAt+s.Settings.Timeout {
		return now + pollInterval // there is still time to disarm it
	}
	s.Armed, f.checkAt = false, now+checkInterval
	return f.checkAt
}

// arm opens the device and sets its timeout.
func (f *Feeder) arm() error {
	s := &f.status.Settings
	if err := f.openDevice(); err != nil {
		return err
	}
	got, err := f.device.SetTimeout(s.Timeout)
	if err == nil && got != s.Timeout {
		err = fmt.Errorf("it has set %s instead", got)
	}
	if err != nil {
		f.disarm()
		return fmt.Errorf("%s cannot use a timeout of %s (%w): change quorum.stop-time or quorum.lease, or name another device in watchdog-device", s.Device, s.Timeout, err)
	}
	f.tested = true
	return nil
}

// openDevice checks the device first, unless this Feeder has armed it: then time is short.
func (f *Feeder) openDevice() error {
	s := &f.status.Settings
	if !f.tested || !f.status.Armed {
		if err := f.device.Check(s.Device, s.Timeout); err != nil {
			return err
		}
	}
	if err := f.device.Open(s.Device); err != nil {
		return err
	}
	f.open, f.status.Armed = true, true
	return nil
}

func (f *Feeder) disarm() {
	var err error
	if !f.open {
		err = f.openDevice()
	}
	if err == nil {
		err = f.device.Disarm()
	}
	f.open = false
	if err == nil {
		f.status.Armed, f.fedAt = false, 0
	}
	f.note(err)
}

func (f *Feeder) note(err error) {
	f.status.Fault = ""
	if err != nil {
		f.status.Fault = err.Error()
	}
}

// absent is the device of the mode Observe.
type absent struct{}

func (absent) Check(string, time.Duration) error                 { return nil }
func (absent) Open(string) error                                 { return nil }
func (absent) SetTimeout(t time.Duration) (time.Duration, error) { return t, nil }
func (absent) Feed() error                                       { return nil }
func (absent) Close()                                            {}
func (absent) Disarm() error                                     { return nil }
