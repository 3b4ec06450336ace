package api

import (
	"slices"
	"time"
)

// WhatIfQuery is what is asked about: a line, or a new configuration of this node.
type WhatIfQuery struct {
	// Line says what happens, such as "power-off n1" or "move web n2"; several
	// things that happen at once are separated by semicolons.
	Line string `json:"line,omitempty"`
	// Config is the text of a configuration file. It stands for the file of the
	// name ConfigFile in conf.d, if there is one, and else for the main file.
	Config     string `json:"config,omitempty"`
	ConfigFile string `json:"config_file,omitempty"`
}

// WhatIf is what would happen.
type WhatIf struct {
	Line string    `json:"line"`
	Node string    `json:"node"` // who answers
	At   time.Time `json:"at"`   // when the picture was taken
	// Differences: before anything was done to it, the simulated cluster came to
	// another state than the real one. If there are any, the rest says little.
	Differences []string       `json:"differences"`
	Assumptions []string       `json:"assumptions"` // what is not known, and was assumed
	Replies     []string       `json:"replies,omitempty"`
	Units       []WhatIfUnit   `json:"units"`     // of which anything changes, by name
	Unchanged   int            `json:"unchanged"` // how many others there are
	Timeline    []WhatIfChange `json:"timeline"`
	TookSeconds float64        `json:"took_seconds"` // until everything is at rest
	Restless    bool           `json:"restless,omitempty"`
}

// WhatIfUnit is what becomes of a unit.
type WhatIfUnit struct {
	Unit   string   `json:"unit"`
	Group  bool     `json:"group,omitempty"`
	Before []string `json:"before"` // nodes that run it
	After  []string `json:"after"`
	Apart  []string `json:"apart,omitempty"` // that run it after that, out of sight of most routers
	// GapSeconds is the longest time between the last answer at its address (of a
	// resource: the end of its processes) and the next one.
	GapSeconds float64 `json:"gap_seconds"`
	Lost       bool    `json:"lost,omitempty"` // nobody answers any more
	Why        string  `json:"why"`
}

// WhatIfChange is one thing that would happen.
type WhatIfChange struct {
	AfterSeconds float64 `json:"after_seconds"`
	Node         string  `json:"node"`
	Service      string  `json:"service,omitempty"`
	From         string  `json:"from,omitempty"`
	To           string  `json:"to,omitempty"`
	Reason       string  `json:"reason,omitempty"`
	Detail       string  `json:"detail,omitempty"`
}

// Survives is what each single failure would do.
type Survives struct {
	Node        string     `json:"node"`
	At          time.Time  `json:"at"`
	Differences []string   `json:"differences"`
	Assumptions []string   `json:"assumptions"`
	Total       int        `json:"total"`
	Survived    int        `json:"survived"`
	Only        []OnlyNode `json:"only"`     // units that a single node can run, by name
	Failures    []Failed   `json:"failures"` // those that were tried
	// Incomplete: there was not enough time for all of them.
	Incomplete bool `json:"incomplete,omitempty"`
	// Unknown counts the failures of which nothing is known to be lost, but evidence is missing. They are not among Survived.
	Unknown int `json:"unknown,omitempty"`
	// EvidenceOnly: nothing was simulated, so the failures are those of nodes and voters, and have no gap.
	EvidenceOnly bool `json:"evidence_only,omitempty"`
}

// OnlyNode is a unit that only one node can run.
type OnlyNode struct {
	Unit string `json:"unit"`
	Node string `json:"node"`
}

// Failed is one single failure.
type Failed struct {
	Kind     string     `json:"kind"` // "node", "router", "link", "network", "service", "voter"
	Line     string     `json:"line"` // to ask what-if about
	Survived bool       `json:"survived"`
	Lost     []LostUnit `json:"lost,omitempty"` // units that nobody runs any more
	Moved    int        `json:"moved"`          // units that run elsewhere
	// GapSeconds is the longest time for which any unit is not answered.
	GapSeconds float64 `json:"gap_seconds"`
	Error      string  `json:"error,omitempty"` // why it could not be tried
	// Unknown are the units for which evidence is missing. With any, Survived is false.
	Unknown []LostUnit `json:"unknown,omitempty"`
	// Relocated names the units that would run on another node.
	Relocated []string `json:"relocated,omitempty"`
}

// LostUnit is a unit that nobody runs any more, and why.
type LostUnit struct {
	Unit string `json:"unit"`
	Why  string `json:"why"`
	// Cause is that of the verdict; missing: the simulation has found it.
	Cause Cause `json:"cause,omitempty"`
}

// The kinds of failure that the evidence covers, and one that leaves the node running.
const (
	FailedNode    = "node"
	FailedVoter   = "voter" // a witness, or a voter that is no reachable node
	FailedService = "service"
)

// Degraded reports whether a failure is not survived, or evidence is missing for a reason that is more than a notice.
func (v *Survives) Degraded() bool {
	return slices.ContainsFunc(v.Failures, func(f Failed) bool {
		return !f.Survived && !f.Undecided() ||
			slices.ContainsFunc(f.Unknown, func(l LostUnit) bool { return (&Verdict{Cause: l.Cause}).Severity() != Notice })
	})
}

// Undecided reports whether nothing is known to be lost, but evidence is missing.
func (f *Failed) Undecided() bool { return len(f.Unknown) > 0 && len(f.Lost) == 0 && f.Error == "" }
