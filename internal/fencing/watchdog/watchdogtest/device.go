// Package watchdogtest models a watchdog device as Linux presents it, for tests and the simulator.
package watchdogtest

import (
	"errors"
	"time"
)

// Device implements watchdog.Device. It panics on an operation that needs an open device and has none.
type Device struct {
	Now func() time.Duration

	Unusable error         // the result of Check
	Busy     bool          // another process has it open
	Shortest time.Duration // shorter timeouts are raised to this

	Opens int // number of successful calls of Open

	open, running bool
	timeout       time.Duration
	fedAt         time.Duration
}

// defaultTimeout applies until one is set.
const defaultTimeout = time.Minute

// Expiry returns when the timeout passes; false: the device is disarmed.
func (d *Device) Expiry() (at time.Duration, armed bool) { return d.fedAt + d.timeout, d.running }

// ProcessDied closes the device if it is open, as the kernel does.
func (d *Device) ProcessDied() {
	if d.open {
		d.Close()
	}
}

// Check implements watchdog.Device.
func (d *Device) Check(string, time.Duration) error { return d.Unusable }

// Open implements watchdog.Device.
func (d *Device) Open(string) error {
	if d.open || d.Busy {
		return errors.New("device or resource busy")
	}
	if d.timeout == 0 {
		d.timeout = defaultTimeout
	}
	d.open, d.running = true, true
	d.Opens++
	return d.Feed()
}

// SetTimeout implements watchdog.Device.
func (d *Device) SetTimeout(t time.Duration) (time.Duration, error) {
	d.timeout = max(t, d.Shortest)
	return d.timeout, d.Feed()
}

// Feed implements watchdog.Device.
func (d *Device) Feed() error {
	if !d.open {
		panic("the watchdog device is not open")
	}
	d.fedAt = d.Now()
	return nil
}

// Close implements watchdog.Device.
func (d *Device) Close() {
	_ = d.Feed() // it never fails
	d.open = false
}

// Disarm implements watchdog.Device.
func (d *Device) Disarm() error {
	d.Close()
	d.running = false
	return nil
}
