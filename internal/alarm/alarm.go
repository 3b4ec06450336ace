// Package alarm declares the kinds of problems that need an operator's attention. An alarm is a lasting condition that
// a node raises itself. Package diagnosis derives the other problems from the state of the cluster, and uses the code of
// an alarm where both describe the same condition.
package alarm

import (
	"cmp"
	"strings"
)

// Code identifies a kind of problem in the API, in metrics and in the documentation. It never changes.
type Code string

// Severity orders alarms and problems, worst first.
type Severity string

// The severities: an outage, a degradation that needs an operator, and information.
const (
	Critical Severity = "critical"
	Warning  Severity = "warning"
	Notice   Severity = "notice"
)

// Kind holds the properties that all problems with one code share.
type Kind struct {
	Code     Code
	Severity Severity // the default
	Advice   string   // the default one-line remedy; may contain SERVICE or ROUTER-ID
	Means    string   // the cause, for the documentation, in Markdown
	Do       string   // the remedy, for the documentation, in Markdown

	// Explains lists the problems that only restate this one, and are not shown beside it if they concern the same service
	// and node. Consequences do not belong here: package diagnosis shows them beneath their cause.
	Explains []Code
	// Derived: no node raises it as an alarm.
	Derived bool

	// The remaining fields apply to alarms.

	About   string // placeholder for the subject that follows the code in log and journal: "SERVICE", "ROUTER-ID" or ""
	LogName string // replaces the code in log and journal
	// AnyNode: the alarm concerns its service on all nodes, not the local instance.
	AnyNode bool
	// Common: several servers raise the alarm for one condition, so status shows it only once.
	Common bool
	// PublicText replaces a text that may quote the configuration, or the output of a check or a fence agent, in the node
	// record, which every OSPF router can read.
	PublicText string
	// PreferAlarm: the alarm is shown instead of a derived problem with its code. By default it is the other way round.
	PreferAlarm bool
	// Doctor: srrctl doctor repeats the alarm, since a correctly configured node may be unable to take over.
	Doctor bool
}

// Kinds lists all kinds in the order of their declarations.
var Kinds []*Kind

var byCode = map[Code]*Kind{}

// declare registers a kind. Its result initializes the variable by which the code is used.
func declare(k Kind) Code {
	Kinds = append(Kinds, &k)
	byCode[k.Code] = &k
	return k.Code
}

// Of returns the Kind of a code, which must not be modified. A code of a later version is a warning.
func Of(c Code) *Kind {
	if k := byCode[c]; k != nil {
		return k
	}
	return &Kind{Code: c, Severity: Warning}
}

// AdviceFor returns Advice with the service and the node filled in.
func (k *Kind) AdviceFor(service, node string) string {
	advice := strings.ReplaceAll(k.Advice, "ROUTER-ID", node)
	return strings.ReplaceAll(advice, "SERVICE", service)
}

// LogName returns the alarm's name in log and journal.
func (c Code) LogName() string { return cmp.Or(Of(c).LogName, string(c)) }
