package daemontest

import (
	"fmt"
	"slices"
	"time"
)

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
	// Strict means that the service needs a lease.
	Strict bool
	// RanTwice means that the service has had processes on several hosts within the bound.
	RanTwice bool
	// StartedAlone means that srrd on a server has started within join.alone-after, and has reached no other member since.
	StartedAlone bool
	// Advice is the last command that the operator has run as status advised; empty: none.
	Advice string
	// Steps are all so far.
	Steps []Step
}

// Step is a fault or a command that preceded a violation.
type Step struct {
	Verb string
	// Outstanding means that it has not been repaired. Recent means that, or that it has ended within twice the bound.
	Outstanding, Recent bool
	// Lasted is the time until its end, or until the violation.
	Lasted time.Duration
	// OnActive means that its node ran the service of the violation at that time, or runs it now. Without a service, any counts.
	OnActive bool
	// WasActive is the first of these. OfService means that the step names that service.
	WasActive, OfService bool
}

func (v *Violation) String() string { return fmt.Sprintf("%s: %s: %s", v.Rule, v.Service, v.Text) }

// Has reports whether one of the verbs has a step that satisfies a condition.
func (v *Violation) Has(is func(Step) bool, verbs ...string) bool {
	return slices.ContainsFunc(v.Steps, func(s Step) bool { return slices.Contains(verbs, s.Verb) && is(s) })
}
