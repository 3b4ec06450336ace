package diagnosis

import (
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/routerid"
)

// selfProblems reports the medium and the gate of the responding node.
func (v *view) selfProblems() (all []finding) {
	about := api.Subject{Kind: api.SubjectSelf, Node: v.NodeTitle(v.RouterID), RouterID: v.RouterID}
	if m := &v.Medium; m.State != api.MediumUp {
		f := found(alarm.Medium, about, join("the medium ("+m.Kind+") is "+m.State, m.Error))
		all = append(all, f.since(m.Since).advise("srrctl doctor").local())
	}
	switch reasons := strings.Join(v.Gate.Reasons, "; "); v.Gate.State {
	case api.GateCutOff:
		f := found(alarm.CutOff, about, join("cut off: starts nothing, announces only addresses whose interface or routing session is up", reasons))
		all = append(all, f.since(v.Gate.Since).absence(about.Node).advise("check the links and routers adjacent to this node").local())
	case api.GateJoining:
		f := found(alarm.Joining, about, join("joining: starts nothing yet", reasons))
		all = append(all, f.since(v.Gate.Since).local())
	}
	return all
}

// alarmFinding converts an alarm of the responding node.
func (v *view) alarmFinding(a *api.Alarm) finding {
	code := alarm.Code(a.Code)
	about := api.Subject{Kind: api.SubjectCluster, Service: a.Service, RouterID: v.RouterID}
	switch {
	case a.RouterID != 0:
		about.Kind = api.SubjectNode
		about.RouterID = a.RouterID
	case a.Service != "" && alarm.Of(code).AnyNode:
		about = aboutService(a.Service)
	case a.Service != "":
		about.Kind = api.SubjectService
	}
	if about.RouterID != 0 {
		about.Node = v.NodeTitle(about.RouterID)
	}
	f := found(code, about, a.Text).rated(a.Severity).since(a.Since).with(remedy{a.Advice, a.Action}).local()
	f.raised = true
	switch q := v.Quorum; {
	case code == alarm.Quorum && q != nil && q.Set > 0 && !q.Reached && !v.blind:
		return f.or(recoveryCondition(q), recoverAction())
	case code == alarm.Copy && f.Advice == alarm.Of(code).AdviceFor(a.Service, ""):
		return f.advise("fix its device, or move the files away").or("if the device is a new one", addReplicaAction(a.Service, v.Node))
	}
	return f.absence(a.Absent)
}

// alarmOn returns a node's alarm with a code and service, or the zero value if there is none or it is not known.
func (v *view) alarmOn(node routerid.ID, code alarm.Code, service string) api.Alarm {
	if node == v.RouterID {
		return v.alarm(code, service)
	}
	for i := range v.memberAlarms {
		if m := &v.memberAlarms[i]; m.MemberID == node && m.Code == string(code) && m.Service == service {
			return m.Alarm
		}
	}
	return api.Alarm{}
}

// alarm returns the responding node's alarm with a code and service, or the zero value.
func (v *view) alarm(code alarm.Code, service string) api.Alarm {
	for i := range v.Alarms {
		if a := &v.Alarms[i]; a.Code == string(code) && a.Service == service {
			return *a
		}
	}
	return api.Alarm{}
}
