package api

import "fmt"

// Watchdog is the state of a node's watchdog.
type Watchdog struct {
	// Mode is "observe" or "required". With "observe" no device is used, and State is what it would be.
	Mode           string  `json:"mode"`
	Device         string  `json:"device"`
	TimeoutSeconds float64 `json:"timeout_seconds"`
	// State is "pending", "idle", "armed", "expiring" or "failed".
	State string `json:"state"`
	// Fault is the cause and the remedy of the state "failed".
	Fault string `json:"fault,omitempty"`
	// Expiries counts the resets that the mode "observe" has reported to this srrd.
	Expiries uint64 `json:"expiries"`
}

// The states of a watchdog.
const (
	WatchdogPending  = "pending"  // the enforcer has not reported yet
	WatchdogIdle     = "idle"     // disarmed, since no strict service is active
	WatchdogArmed    = "armed"    // and fed
	WatchdogExpiring = "expiring" // armed, and no longer fed
	WatchdogFailed   = "failed"
)

// Summary describes the watchdog in one line.
func (w *Watchdog) Summary() string {
	switch {
	case w.Fault != "":
		return w.Mode + ", failed: " + w.Fault
	case w.Mode == "observe":
		return fmt.Sprintf("observe, timeout %gs, resets that it would have caused: %d", w.TimeoutSeconds, w.Expiries)
	}
	return fmt.Sprintf("%s, %s (%s, timeout %gs)", w.Mode, w.State, w.Device, w.TimeoutSeconds)
}
