// Package watchdog decides when a node's watchdog device is armed, fed and disarmed. The enforcer and the simulator
// both run it.
//
// The device is armed while the node has strict services, and resets the node before the first of their leases ends.
// Linux also feeds a device when it is opened, and when it is closed without the magic character, as at the death of a
// process. So an open counts as a feed, and the last feed that a lease permits is a close.
package watchdog

import (
	"time"

	"srr/internal/base/tolerance"
)

// Mode is the value of the configuration key watchdog. The numbers are a wire format.
type Mode uint8

// The modes.
const (
	Off      Mode = iota
	Observe       // apply the rules without a device, and count the resets that they would cause
	Required      // start strict services only with an armed device
)

// Modes maps the names of the modes to their values.
var Modes = map[string]Mode{"off": Off, "observe": Observe, "required": Required}

func (m Mode) String() string { return [...]string{"off", "observe", "required"}[m] }

// Settings configure a Feeder. The field names are a wire format.
type Settings struct {
	Mode    Mode
	Device  string // path
	Timeout time.Duration
}

const (
	// Lateness is how long after its timeout a device may reset the node.
	Lateness = time.Second
	// MinLease is the shortest lease for which there is a Timeout.
	MinLease = 3 * time.Second
)

// Timeout returns the device timeout for a lease length, or 0 if the lease is too short. It is whole seconds, at most
// half of the lease, and lets feeding continue for a third of the lease after each renewal.
func Timeout(lease time.Duration) time.Duration {
	return max(min(lease/2, lease-lease/3-Lateness), 0).Truncate(time.Second)
}

// TimeoutFor is Timeout for a lease that may have a stop time. The timeout must then outlast a stall of the whole host.
func TimeoutFor(lease, stopTime time.Duration) time.Duration {
	if stopTime == 0 {
		return Timeout(lease)
	}
	return max(Timeout(lease), tolerance.StopAfter(lease, stopTime).Truncate(time.Second))
}

// lastFeed is the latest time at which a feed still lets the device reset the node before a lease ends.
func (s *Settings) lastFeed(end time.Duration) time.Duration { return end - Lateness - s.Timeout }

// Status is the state of a Feeder. The field names are a wire format.
type Status struct {
	Settings Settings // in force
	Armed    bool     // the device is running; with Observe, it would be
	Feeding  bool     // the device is open, and the leases permit feeding it
	Fault    string   // why the device cannot be used, with the remedy
	Expiries uint64   // how often the timeout has passed with Observe
}

// Permits reports whether a strict service may start on a node that is configured with the given settings.
func (s *Status) Permits(configured Settings) bool {
	return configured.Mode != Required || s.Settings == configured && s.Feeding && s.Fault == ""
}
