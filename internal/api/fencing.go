package api

import (
	"slices"
	"time"
)

// FenceDevice is the device with which the responding node would power another node off.
type FenceDevice struct {
	Node  string `json:"node"`
	Agent string `json:"agent"`
	// Power is what the device reported in its latest test, on or off; missing: the test has failed, or is pending.
	Power    string    `json:"power,omitempty"`
	TestedAt time.Time `json:"tested_at,omitzero"` // missing: the first test is pending
	// Fault is why the latest test has failed.
	Fault string `json:"fault,omitempty"`
	// Verified: srrctl fence has shown that the device controls this node. Otherwise it is not used in a failover.
	Verified bool `json:"verified"`
}

// Ready reports whether the device would shorten a failover.
func (d *FenceDevice) Ready() bool { return d.Verified && d.Power != "" && d.Fault == "" }

// State summarizes the device in one or two words.
func (d *FenceDevice) State() string {
	switch {
	case d.Fault != "":
		return "failing"
	case d.Power == "":
		return "not tested"
	case !d.Verified:
		return "not verified"
	}
	return "ready"
}

// FenceDevice returns the device of a node; nil if it has none. Q may be nil.
func (q *Quorum) FenceDevice(node string) *FenceDevice {
	if q != nil {
		if i := slices.IndexFunc(q.Fencing, func(d FenceDevice) bool { return d.Node == node }); i >= 0 {
			return &q.Fencing[i]
		}
	}
	return nil
}

// FenceRequest asks the responding node to power another node off, or on.
type FenceRequest struct {
	Node string `json:"node"`
	On   bool   `json:"on,omitempty"`
	// Confirmed is required to power off. Without it, the refusal lists the consequences.
	Confirmed bool `json:"confirmed,omitempty"`
	// OnBehalf names the user behind the local account, for example SUDO_USER. It is only recorded and grants nothing.
	OnBehalf string `json:"on_behalf,omitempty"`
}

// CommandLine returns the request as srrctl arguments.
func (r *FenceRequest) CommandLine() string {
	line := "fence " + Truncate(r.Node, MaxReason)
	if r.On {
		line += " --on"
	}
	if r.Confirmed {
		line += " --yes"
	}
	return line
}
