package api

import (
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
)

// Problem is a condition that needs an operator's attention.
type Problem struct {
	Code     alarm.Code `json:"code"` // stable identifier for filters; see docs/alarms.md
	Severity Severity   `json:"severity"`
	Subject  string     `json:"subject"` // "web", "group shop", "node n2", "this node"
	About    Subject    `json:"about"`   // the subject in structured form
	Text     string     `json:"text"`
	Since    time.Time  `json:"since,omitzero"`
	Advice   string     `json:"advice,omitempty"` // the remedy, often a command
	Action   *Action    `json:"action,omitempty"` // the remedy in structured form, if it is a command
	// Alternatives are further commands that Advice names. Which one is right is for an operator to decide.
	Alternatives []*Action `json:"alternatives,omitempty"`
	// ReportedBy is set if the problem is the alarm of another member than the responding node.
	ReportedBy string `json:"reported_by,omitempty"`
	// Absent is the node or witness whose absence the problem reports. It is the responding node if that is cut off.
	Absent string `json:"absent,omitempty"`
	// CausedBy is set if the problem is only a consequence. It lists the values of Absent of its causes.
	CausedBy []string `json:"caused_by,omitempty"`
	// Planned: it belongs to a planned interruption, or may belong to a rollout of files, and is not notified.
	Planned bool `json:"planned,omitempty"`
	// Protection: the service is not affected yet, but a failover would be.
	Protection bool `json:"protection,omitempty"`
	// Subjects lists the subjects of the problems that diagnosis.Condense has merged into this one. About then has only
	// its kind.
	Subjects []string `json:"subjects,omitempty"`
	// BelowMin: an anycast service has fewer serving instances than its minimum.
	BelowMin bool `json:"below_min,omitempty"`
}

// Subject is what a problem is about.
type Subject struct {
	Kind    SubjectKind `json:"kind"`
	Service string      `json:"service,omitempty"`
	Group   string      `json:"group,omitempty"` // only with SubjectGroup
	// Node is where the problem is; missing: on no particular node.
	Node     string      `json:"node,omitempty"`
	RouterID routerid.ID `json:"router_id,omitzero"` // of Node; missing for a witness
}

// SubjectKind says under which name a problem is listed.
type SubjectKind string

// The kinds of subjects.
const (
	SubjectService SubjectKind = "service"
	SubjectGroup   SubjectKind = "group"
	SubjectNode    SubjectKind = "node"
	SubjectSelf    SubjectKind = "self"    // the connection of the responding node to the cluster
	SubjectCluster SubjectKind = "cluster" // an alarm of the responding node that names no service or node
)

// Title returns the subject's display name.
func (s Subject) Title() string {
	switch s.Kind {
	case SubjectService:
		return s.Service
	case SubjectGroup:
		return "group " + s.Group
	case SubjectNode:
		return strings.TrimSpace(s.Service + " node " + s.Node)
	case SubjectSelf:
		return "this node"
	}
	return "cluster"
}
