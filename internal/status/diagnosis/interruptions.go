package diagnosis

import (
	"slices"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/service"
)

// ReportsOutage reports whether problems with this code say that a service is not served.
func ReportsOutage(code alarm.Code) bool {
	return code == alarm.NotRunning || code == alarm.Ineligible || code == alarm.NotServed || code == alarm.NotSeen
}

// Down returns the services whose outage is known and critical.
func Down(s *api.Snapshot) (names []string) {
	v := newView(s)
	for i := range s.Services {
		if svc := &s.Services[i]; v.isDown(svc) {
			names = append(names, svc.Name)
		}
	}
	return names
}

// Headline names those services, as in "web is down"; "": there are none.
func Headline(s *api.Snapshot) string {
	switch names := Down(s); len(names) {
	case 0:
		return ""
	case 1:
		return names[0] + " is down"
	default:
		return someOf(names) + " are down"
	}
}

func (v *view) isDown(svc *api.Service) bool {
	if !svc.HasOutage() || v.blind || OutageSeverity(svc) != api.Critical {
		return false
	}
	// The first check after a restart in place belongs to the outage. That after a restart of srrd may disprove it.
	isRecovering := svc.Runs == api.Running && !svc.Interruption.Uncertain
	awaitsOwnJoin := svc.Why == api.WhyJoining && v.Gate.State != api.GateOpen
	isKnown := svc.Served.Answer == api.AnswerNo && !awaitsOwnJoin || isRecovering
	return isKnown && !IsMaintained(v.Snapshot, svc)
}

// IsMaintained reports whether the service runs on a node that is in maintenance mode.
func IsMaintained(s *api.Snapshot, svc *api.Service) bool {
	return slices.ContainsFunc(s.Nodes, func(n api.Node) bool {
		i := svc.On(n.RouterID)
		return n.Has(api.FlagMaintenance) && i != nil && i.Runs()
	})
}

// markPlanned marks the findings that belong to a planned interruption. They remain warnings, so that a script does not
// take the cluster for healthy.
func (v *view) markPlanned(all []finding) []finding {
	for k := range all {
		f := &all[k]
		if !v.isPlanned(f.About) {
			continue
		}
		if ReportsOutage(f.Code) {
			f.Severity = api.Warning
		}
		f.Planned = f.Severity == api.Warning
	}
	return all
}

func (v *view) isPlanned(about api.Subject) bool {
	if about.Kind == api.SubjectGroup {
		members := v.members[service.Unit{Name: about.Group, Group: true}]
		return slices.ContainsFunc(members, (*api.Service).HasPlannedInterruption) &&
			!slices.ContainsFunc(members, (*api.Service).HasOutage)
	}
	svc := v.services[about.Service]
	return svc != nil && svc.HasPlannedInterruption()
}

// PlannedHeadline says why services that are not served are not critical, with the cause if they have the same. It
// returns "" if no interruption is planned.
func PlannedHeadline(s *api.Snapshot) string {
	var names, causes []string
	for i := range s.Services {
		if svc := &s.Services[i]; svc.HasPlannedInterruption() {
			names = append(names, svc.Name)
			causes = append(causes, svc.Interruption.Cause)
		}
	}
	if len(names) == 0 || Blind(s) {
		return ""
	}
	text := "Planned interruption of " + someOf(names)
	if len(slices.Compact(causes)) == 1 {
		return join(text, causes[0])
	}
	return text
}
