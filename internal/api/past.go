package api

import (
	"time"

	"srr/internal/base/routerid"
)

// Past is a moment as the journal of one node tells it: what was with its own
// instances, and what it had heard of others.
type Past struct {
	Node     string      `json:"node"`
	RouterID routerid.ID `json:"router_id"`
	At       time.Time   `json:"at"`
	// Begins is the first entry that is kept; nothing is known of what was before
	// it. Zero: the journal is empty.
	Begins time.Time   `json:"begins,omitzero"`
	States []PastState `json:"states"` // by service
	Heard  []Event     `json:"heard"`  // the last word on each other node, in the day before
	// Before and After are the nearest entries on both sides; Now are those of the
	// moment itself.
	Before *Event  `json:"before,omitempty"`
	Now    []Event `json:"now"`
	After  *Event  `json:"after,omitempty"`
}

// PastState is one service of the node at a moment.
type PastState struct {
	Service string    `json:"service"`
	State   string    `json:"state"`
	Since   time.Time `json:"since,omitzero"` // zero: for more than a day, or not known
	Reason  string    `json:"reason,omitempty"`
	Detail  string    `json:"detail,omitempty"`
}
