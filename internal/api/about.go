package api

import (
	"time"

	"srr/internal/base/routerid"
)

// About lists a node's versions, certificates and timers.
type About struct {
	Node         string        `json:"node"`
	RouterID     routerid.ID   `json:"router_id"`
	Versions     []Fact        `json:"versions"`
	Certificates []Certificate `json:"certificates"` // the node's own first
	Timers       []Fact        `json:"timers"`
	Unread       []string      `json:"unread,omitempty"` // errors for the items that could not be read
}

// Fact is a named value.
type Fact struct {
	On    string `json:"on,omitempty"` // interface or service; empty: the whole node
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Certificate describes a certificate or a CRL of a node.
type Certificate struct {
	File    string    `json:"file"`
	Subject string    `json:"subject,omitempty"` // empty for a CRL
	Issuer  string    `json:"issuer"`
	Serial  string    `json:"serial"` // hexadecimal
	Begins  time.Time `json:"begins"`
	Ends    time.Time `json:"ends"`
	Names   []string  `json:"names,omitempty"`   // names for which it is valid
	Warning string    `json:"warning,omitempty"` // a fault and its remedy
}

// CheckRun summarizes consecutive health checks of a service that had the same result.
type CheckRun struct {
	Health         string    `json:"health"` // up, down or unknown, after the thresholds were applied
	Text           string    `json:"text,omitempty"`
	First          time.Time `json:"first"`
	Last           time.Time `json:"last"`
	Count          int       `json:"count"`
	SlowestSeconds float64   `json:"slowest_seconds"`
}
