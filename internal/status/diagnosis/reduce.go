package diagnosis

import (
	"slices"

	"srr/internal/alarm"
)

// reduce drops the findings that another one explains, and keeps the order of the rest. It is the only place that
// removes duplicates. A finding that explains a loss of protection reports that loss.
func reduce(all []finding) (kept []*finding) {
	type topic struct {
		code    alarm.Code
		service string
	}
	candidates := map[topic][]*finding{} // the findings that may explain a topic
	for i := range all {
		f := &all[i]
		for _, code := range append([]alarm.Code{f.Code}, alarm.Of(f.Code).Explains...) {
			t := topic{code, f.About.Service}
			candidates[t] = append(candidates[t], f)
		}
	}
	for i := range all {
		f := &all[i]
		others := candidates[topic{f.Code, f.About.Service}]
		k := slices.IndexFunc(others, f.explainedBy)
		switch {
		case k < 0:
			kept = append(kept, f)
		case f.effect != "":
			others[k].Text = f.effect + ": " + others[k].Text
			others[k].Protection = f.Protection
		}
	}
	return kept
}

// explainedBy reports whether f adds nothing to a finding about the same service that has or explains its code.
func (f *finding) explainedBy(other *finding) bool {
	switch {
	case f.About.Node != "" && f.About.RouterID != other.About.RouterID:
		return false
	case f.holder != "" && other.About.Node != "" && f.holder != other.About.Node:
		return false
	case f.cause != "" && f.cause != other.cause:
		return false
	case f.Code == other.Code: // of an alarm and its derived counterpart, one remains
		return f.raised != other.raised && other.raised == alarm.Of(f.Code).PreferAlarm
	}
	return !other.raised // an alarm is known to one node, and must not hide what all of them report
}
