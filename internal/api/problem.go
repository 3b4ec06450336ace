package api

import "time"

// Problem is something that an operator should know first.
type Problem struct {
	Severity Severity  `json:"severity"`
	Subject  string    `json:"subject"` // "web", "group shop", "node n2", "this node"
	Text     string    `json:"text"`
	Since    time.Time `json:"since,omitzero"`
	Advice   string    `json:"advice,omitempty"` // what to do, often a command
	Action   *Action   `json:"action,omitempty"` // the same as a command, if one remedies it
	// Protection: the service is not affected yet, but a failover would be.
	Protection bool `json:"protection,omitempty"`
	// Subjects are those of the problems that Condense has merged into this one.
	Subjects []string `json:"subjects,omitempty"`
}
