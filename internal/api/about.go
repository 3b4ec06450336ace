package api

import (
	"time"

	"srr/internal/base/routerid"
)

// About is what a node is made of: versions, certificates and timers.
type About struct {
	Node         string        `json:"node"`
	RouterID     routerid.ID   `json:"router_id"`
	Versions     []Fact        `json:"versions"`
	Certificates []Certificate `json:"certificates"` // its own first
	Timers       []Fact        `json:"timers"`
	Unread       []string      `json:"unread,omitempty"` // what could not be read, and why
}

// Fact is a value with its name.
type Fact struct {
	On    string `json:"on,omitempty"` // interface or service; empty: all of the node
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Certificate is a certificate, or a list of revoked ones, that a node has.
type Certificate struct {
	File    string    `json:"file"`
	Subject string    `json:"subject,omitempty"` // of a list: empty
	Issuer  string    `json:"issuer"`
	Serial  string    `json:"serial"` // hexadecimal
	Begins  time.Time `json:"begins"`
	Ends    time.Time `json:"ends"`
	Names   []string  `json:"names,omitempty"`   // who it is for
	Warning string    `json:"warning,omitempty"` // what is wrong with it, and what to do
}

// CheckRun is checks of a service in a row that said the same.
type CheckRun struct {
	Health         string    `json:"health"` // up, down, unknown: after counting
	Text           string    `json:"text,omitempty"`
	First          time.Time `json:"first"`
	Last           time.Time `json:"last"`
	Count          int       `json:"count"`
	SlowestSeconds float64   `json:"slowest_seconds"`
}
