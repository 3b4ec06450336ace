package node

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"srr/internal/medium"
)

// The audit checks that marks and timers are only an optimization: evaluating all units again must change neither the
// output nor any timer. Only tests turn it on, with Options.Audit. An audit without a finding leaves no trace.

// auditIdleTime audits the last moment before the next step, or before the deadline if the caller is late. It finds a
// decision that has changed without a timer.
func (n *Node) auditIdleTime(next Now) {
	if n.opt.Audit == nil {
		return
	}
	if idle := -n.clock.Age(min(next.Boot, n.Deadline()) - 1); idle > 0 {
		n.audit(Now{n.now.Boot + idle, n.now.Wall.Add(idle)}, "idle time")
	}
}

// auditResult audits the result of a call of the core. It finds a change that has not marked its unit.
func (n *Node) auditResult(call string, inputs ...Input) {
	if n.opt.Audit != nil {
		n.audit(n.now, call, inputs...)
	}
}

func (n *Node) audit(now Now, cause string, inputs ...Input) {
	if n.clock.Age(n.schedule.unsettledUntil) < 0 {
		return // suspendUnsettled leaves units unevaluated on purpose
	}
	was := n.Output()
	deadline := n.Deadline()
	timers := n.unitTimers()
	events := len(n.journal.events)
	n.at(now)
	n.markAll()
	n.settle()
	for _, i := range n.order { // a later check time alone is no difference
		i.record.due = false
		n.reviewRecord(i)
	}
	n.stale = true
	found := outputDifferences(was, n.Output())
	for _, e := range n.journal.events[events:] {
		found = append(found, fmt.Sprintf("event of %s: %s %s", e.Subject, e.Reason, e.Detail))
	}
	if at := n.Deadline(); at != deadline {
		found = append(found, fmt.Sprintf("deadline from %v to %v", deadline, at))
	}
	for k, at := range n.unitTimers() { // an earlier deadline would hide a missing timer
		if i := n.order[k]; at != timers[k] {
			found = append(found, fmt.Sprintf("timer of %s (%s) from %v to %v", i.spec.Name, i.state, timers[k], at))
		}
	}
	if len(found) == 0 {
		n.output = was
		return
	}
	cause += describeInputs(inputs)
	n.opt.Audit(fmt.Sprintf("at %v, after %s, another evaluation changes: %s", now.Boot, cause, strings.Join(found, "; ")))
}

// outputDifferences names the parts in which two consecutive outputs differ.
func outputDifferences(a, b Output) []string {
	sameRecord := func(x, y medium.Record) bool { return x.Version == y.Version }
	sameLease := func(x, y WantLease) bool { return x.same(&y) }
	sameVersions := a.Shown == b.Shown && a.Called == b.Called && slices.EqualFunc(a.Records, b.Records, sameRecord)
	if sameVersions && a.Exit == b.Exit && maps.EqualFunc(a.Leases, b.Leases, sameLease) {
		return nil // the common case, without reflection
	}
	b.Version = a.Version
	b.Shown = a.Shown
	b.Called = a.Called
	return differences("Output", reflect.ValueOf(a), reflect.ValueOf(b))
}

// differences returns the paths of the innermost exported values that differ, with both values.
func differences(path string, a, b reflect.Value) (found []string) {
	switch {
	case reflect.DeepEqual(a.Interface(), b.Interface()):
	case a.Kind() == reflect.Pointer && !a.IsNil() && !b.IsNil():
		return differences(path, a.Elem(), b.Elem())
	case a.Kind() == reflect.Slice && a.Len() == b.Len():
		for k := range a.Len() {
			found = append(found, differences(fmt.Sprintf("%s[%d]", path, k), a.Index(k), b.Index(k))...)
		}
	case a.Kind() == reflect.Struct && a.Type().Field(0).IsExported():
		for k := range a.NumField() {
			found = append(found, differences(path+"."+a.Type().Field(k).Name, a.Field(k), b.Field(k))...)
		}
	default:
		return []string{fmt.Sprintf("%s from %v to %v", path, a, b)}
	}
	return found
}

// unitTimers returns the timer of each instance's unit, as in n.order; 0: it has none.
func (n *Node) unitTimers() []time.Duration {
	timers := make([]time.Duration, len(n.order))
	for k, i := range n.order {
		timers[k], _ = n.schedule.timers.Get(i.unit)
	}
	return timers
}

func describeInputs(inputs []Input) (text string) {
	for _, in := range inputs {
		var fact any = in
		if m, isMedium := in.(Medium); isMedium {
			fact = m.Event
		}
		text += " " + reflect.TypeOf(fact).Name()
	}
	return text
}
