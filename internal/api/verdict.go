package api

import "time"

// Verdict answers a question about a service. Besides Service.Responds, there are two.
//
// Is it served? It runs, its health check passes, and its addresses are announced.
//
// Is it protected? If its node died now, the standby that is next in the ranking would take over: that
// node is reachable, has the same definition, passes its preflight, and would keep its quorum.
//
// An anycast service is served if one instance is, and protected if it survives the loss of any one node.
type Verdict struct {
	// Answer is yes only with recent, positive evidence; else no, unknown or not applicable.
	Answer Answer `json:"answer"`
	// Node serves the service, or would take over. If the answer is not yes, it is the node that the reason refers to.
	Node string `json:"node,omitempty"`
	// Cause is a stable identifier of the reason why the answer is not yes.
	Cause  Cause  `json:"cause,omitempty"`
	Reason string `json:"reason,omitempty"` // human-readable form of Cause
	// ConfirmedAt is when the oldest evidence was last confirmed; missing: there is none.
	ConfirmedAt time.Time `json:"confirmed_at,omitzero"`
}

// Answer is the short form of a verdict.
type Answer string

// The answers.
const (
	AnswerYes           Answer = "yes"
	AnswerNo            Answer = "no"
	AnswerUnknown       Answer = "unknown"        // evidence is missing or stale
	AnswerNotApplicable Answer = "not applicable" // intended by an operator
)

// Cause is why a verdict is not yes.
type Cause string

// The causes of AnswerNo.
const (
	CauseNotRunning     Cause = "not-running"
	CauseNotAnnounced   Cause = "not-announced"   // an address is, or would be, missing
	CauseNoAnswer       Cause = "no-answer"       // an address does not respond to the standbys
	CauseNeverResponded Cause = "never-responded" // no probe of an address or its port has succeeded
	CauseForeignRoute   Cause = "foreign-route"   // a router outside the cluster attracts the clients
	CauseUnhealthy      Cause = "unhealthy"       // the health check does not pass
	CauseNoStandby      Cause = "no-standby"      // no other node is eligible
	CauseRestarting     Cause = "restarting"      // no other node is eligible because srrd is detached there for a restart
	CauseDiffers        Cause = "differs"         // the standby has another definition
	CausePreflight      Cause = "preflight"
	CauseStray          Cause = "stray"     // it runs on another node although srrd has not started it
	CauseQuorum         Cause = "quorum"    // the standby would have no majority of voters that can write
	CauseFencing        Cause = "fencing"   // the standby cannot use the fence device of the active node
	CauseIsolation      Cause = "isolation" // the standby would be cut off
)

// The causes of AnswerUnknown.
const (
	CauseNotSeen        Cause = "not-seen"        // the responding node cannot tell where the service runs
	CausePending        Cause = "pending"         // the first check or preflight, or a stop on the standby, has not finished
	CauseCheckError     Cause = "check-error"     // the health check cannot run
	CauseProbeFailed    Cause = "probe-failed"    // the standby cannot tell whether the service runs there
	CauseReplicasDiffer Cause = "replicas-differ" // the standby may not have the same data
	CauseStale          Cause = "stale"
	CauseNoProber       Cause = "no-prober"   // no standby or witness can probe an address
	CauseNotHeard       Cause = "not-heard"   // an expected node is not heard, and may be a standby
	CauseOldVersion     Cause = "old-version" // srrd on that node reports no evidence
)

// The causes of AnswerNotApplicable.
const (
	CauseStopped    Cause = "stopped"     // by an operator, or it is not activated anywhere
	CauseSingleNode Cause = "single-node" // it is enabled on one node
)

// Yes reports whether there is a verdict, and it is yes.
func (v *Verdict) Yes() bool { return v != nil && v.Answer == AnswerYes }

// Green reports whether the verdict leaves nothing to report.
func (v *Verdict) Green() bool { return v.Yes() || v != nil && v.Answer == AnswerNotApplicable }

// Severity returns the severity of the problem for a verdict that is not green. Transient causes and those of a rolling
// upgrade are notices.
func (v *Verdict) Severity() Severity {
	switch v.Cause {
	case CausePending, CauseRestarting, CauseOldVersion:
		return Notice
	}
	return Warning
}

// Preflight is the periodic test, without side effects, of whether an instance could be started.
type Preflight struct {
	Result string `json:"result"` // pending, passed, failed or overdue
	Fault  string `json:"fault,omitempty"`
}

// The results of a preflight.
const (
	PreflightPending = "pending"
	PreflightPassed  = "passed"
	PreflightFailed  = "failed"
	PreflightOverdue = "overdue"
)
