package diagnosis

import (
	"fmt"
	"slices"

	"srr/internal/alarm"
	"srr/internal/api"
)

// withMemberAlarms adds the alarms of the other members to what the responding node has found itself. One that only
// restates a finding is left out, but can make that finding more severe, so that all nodes agree on the worst severity.
func (v *view) withMemberAlarms(all []*finding) []*finding {
	for i := range v.memberAlarms {
		f := v.memberFinding(&v.memberAlarms[i])
		k := slices.IndexFunc(all, f.restates)
		switch {
		case k < 0:
			all = append(all, &f)
		case f.isShownDespite(all[k]) && worstFirst(f.Problem, all[k].Problem) < 0:
			all[k].Severity = f.Severity
		}
	}
	return all
}

// restates reports whether the alarm of another member describes the same condition as a finding.
func (f *finding) restates(other *finding) bool {
	kind := alarm.Of(f.Code)
	sameCondition := other.Code == f.Code || slices.Contains(alarm.Of(other.Code).Explains, f.Code)
	sameService := other.About.Service == f.About.Service || other.About.Service == ""
	sameNode := kind.Common || kind.AnyNode || other.About.Node == f.About.Node
	return sameCondition && sameService && sameNode
}

// isShownDespite reports whether the member lists its alarm, rather than a finding that it derives as all nodes do.
// Only the other nodes derive that a node is cut off.
func (f *finding) isShownDespite(other *finding) bool {
	return other.raised || other.ReportedBy != "" || alarm.Of(f.Code).PreferAlarm || f.Code == alarm.CutOff
}

// memberFinding converts an alarm of another member.
func (v *view) memberFinding(m *api.MemberAlarm) finding {
	about := api.Subject{Kind: api.SubjectNode, Service: m.Service, Node: m.Member, RouterID: m.MemberID}
	text := m.Text
	if m.Service != "" {
		about.Kind = api.SubjectService
		text = "on " + m.Member + ": " + text
	}
	if m.More > 0 {
		text += fmt.Sprintf(" (and %d more of this kind)", m.More)
	}
	f := found(alarm.Code(m.Code), about, text).rated(m.Severity).since(m.Since).advise("")
	f.ReportedBy = m.Member
	if m.Advice != "" {
		f.Advice = "there: " + m.Advice
	}
	if m.Action != nil && m.MemberID != 0 {
		there := *m.Action
		there.On = m.MemberID
		f.Action = &there
	}
	return f
}
