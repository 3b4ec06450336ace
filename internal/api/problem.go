package api

import "time"

// Problem is a condition that needs an operator's attention.
type Problem struct {
	Severity Severity  `json:"severity"`
	Subject  string    `json:"subject"` // "web", "group shop", "node n2", "this node"
	Text     string    `json:"text"`
	Since    time.Time `json:"since,omitzero"`
	Advice   string    `json:"advice,omitempty"` // the remedy, often a command
	Action   *Action   `json:"action,omitempty"` // the remedy in structured form, if it is a command
	// Protection: the service is not affected yet, but a failover would be.
	Protection bool `json:"protection,omitempty"`
	// Subjects lists the subjects of the problems that diagnosis.Condense has merged into this one.
	Subjects []string `json:"subjects,omitempty"`
	// BelowMin: an anycast service has fewer serving instances than its minimum.
	BelowMin bool `json:"below_min,omitempty"`
}
