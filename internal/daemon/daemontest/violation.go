package daemontest

import "fmt"

// Rule is a promise that the judge checks in every schedule.
type Rule string

// The rules, named by their violation.
const (
	// RunsTwice: a strict service has processes on two hosts.
	RunsTwice Rule = "runs twice"
	// Unserved: some server could serve, and the client has not been served within Features.Bound of the last step.
	Unserved Rule = "unserved"
	// Interrupted: the client was served, and has lost the service more often than steps have concerned it.
	Interrupted Rule = "interrupted"
	// Green: the client has not been served for the bound, and status on a server exits with 0.
	Green Rule = "green"
	// Disagree: servers that hear each other report different worst severities for longer than a moment.
	Disagree Rule = "servers disagree"
	// AdviceFails: all is repaired, and the advice of status does not lead to green.
	AdviceFails Rule = "advice fails"
	// Floods: a request is repeated without a pause.
	Floods Rule = "floods"
	// WrongHook: hooks ran twice for one state, or for a failover that has not happened, or the last state does not match
	// the address.
	WrongHook Rule = "wrong hook"
	// WrongResponse: in an undisturbed cluster, a command misses an outage that it has caused, or the effect of the one
	// before, or a command of a procedure keeps failing.
	WrongResponse Rule = "wrong response"
)

// Violation is a broken rule, with its circumstances.
type Violation struct {
	Rule     Rule
	Service  string // empty: it concerns none
	Text     string
	Features Features
	// Recent lists the verbs of the steps that are outstanding, or have ended within the bound.
	Recent []string
}

func (v *Violation) String() string { return fmt.Sprintf("%s: %s: %s", v.Rule, v.Service, v.Text) }
