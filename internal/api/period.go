package api

import "time"

// Period is a span of time in which the responding node saw no change in the availability of a service, or in the node
// that served it. Of the time between two periods it has no record.
type Period struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// State is up, down, planned (a stop, maintenance, a switchover or the first start) or unknown (the node could not tell).
	State string `json:"state"`
	// Node served the service. It is missing unless the state is up, and for an anycast service.
	Node string `json:"node,omitempty"`
}

// The states of a Period.
const (
	PeriodUp      = "up"
	PeriodDown    = "down"
	PeriodPlanned = "planned"
	PeriodUnknown = "unknown"
)
