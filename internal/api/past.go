package api

import (
	"time"

	"srr/internal/base/routerid"
)

// Past is the state at an earlier time according to one node's journal: its own instances, and its last news of other
// nodes.
type Past struct {
	Node     string      `json:"node"`
	RouterID routerid.ID `json:"router_id"`
	At       time.Time   `json:"at"`
	// Begins is the time of the oldest retained entry; nothing earlier is known. Zero: the journal is empty.
	Begins time.Time   `json:"begins,omitzero"`
	States []PastState `json:"states"` // by service
	Heard  []Event     `json:"heard"`  // the last entry about each other node in the preceding day
	// Before and After are the nearest entries on either side of At; Now are the entries at exactly that time.
	Before *Event  `json:"before,omitempty"`
	Now    []Event `json:"now"`
	After  *Event  `json:"after,omitempty"`
}

// PastState is the state of one local service at an earlier time.
type PastState struct {
	Service string    `json:"service"`
	State   string    `json:"state"`
	Since   time.Time `json:"since,omitzero"` // zero: for more than a day, or not known
	Reason  string    `json:"reason,omitempty"`
	Detail  string    `json:"detail,omitempty"`
}
