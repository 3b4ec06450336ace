package diagnosis

import (
	"slices"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/service"
)

// absences knows which members are reported as absent. Its methods return the members whose absence fully accounts for
// a condition, and nil if anything else has a part in it: a fault of its own must stay a problem of its own.
type absences struct {
	*view
	reported map[string]bool
	cutOff   string // the responding node if it is cut off, which accounts for the absence of all others
}

// attribute sets CausedBy of the findings that only follow from absent members.
func (v *view) attribute(all []*finding) {
	a := absences{view: v, reported: map[string]bool{}}
	for _, f := range all {
		switch {
		case f.Absent == "", f.Code == alarm.Voter:
		case f.Code == alarm.CutOff:
			a.cutOff = f.Absent
		default:
			a.reported[f.Absent] = true
		}
	}
	for _, f := range all {
		if f.Code == alarm.Voter && f.Absent != "" {
			a.silentVoter(f)
		}
	}
	if len(a.reported) == 0 && a.cutOff == "" {
		return
	}
	for _, f := range all {
		if f.Code != alarm.Voter {
			f.CausedBy = a.causesOf(f)
		}
	}
}

// silentVoter decides whether the silence of a voter is a consequence, the only sign of an absent witness, or a fault of
// a server that is up.
func (a *absences) silentVoter(f *finding) {
	f.CausedBy = a.of(f.Absent)
	if f.CausedBy == nil && a.NodeNamed(f.Absent) == nil {
		a.reported[f.Absent] = true
		return
	}
	f.Absent = ""
}

func (a *absences) causesOf(f *finding) []string {
	if f.Code == alarm.Quorum || f.Code == alarm.Lease {
		return a.lostQuorum()
	}
	if f.Code == alarm.Alone {
		return a.voters()
	}
	svc := a.serviceOf(f.About)
	if svc == nil {
		return nil
	}
	switch f.Code {
	case alarm.NotSeen, alarm.NotRunning, alarm.Ineligible:
		return a.outage(svc)
	case alarm.NotProtected:
		return a.exposure(svc)
	case alarm.BelowMin:
		return a.standbys(svc)
	case alarm.Copies:
		return a.replicas(svc)
	case alarm.MayRun:
		return a.of(f.About.Node)
	case alarm.NotConfirmed:
		if svc.Served.Cause == api.CauseStale {
			return a.of(f.holder)
		}
	}
	return nil
}

// serviceOf returns the service of a subject, or nil. A group is represented by a member that has failed, if any has.
func (a *absences) serviceOf(about api.Subject) (svc *api.Service) {
	if about.Kind != api.SubjectGroup {
		return a.services[about.Service]
	}
	for _, m := range a.members[service.Unit{Name: about.Group, Group: true}] {
		if svc == nil || a.hasFailed(m) {
			svc = m
		}
	}
	return svc
}

func (a *absences) hasFailed(svc *api.Service) bool {
	return len(svc.Select(func(i *api.Instance) bool { return i.Failure != nil && a.reachable(i) })) > 0
}

// of accounts for a condition that some members have brought about together.
func (a *absences) of(members ...string) (causes []string) {
	for _, m := range members {
		switch {
		case a.reported[m]:
			causes = append(causes, m)
		case a.cutOff != "" && m != "" && m != a.cutOff:
			causes = append(causes, a.cutOff)
		default:
			return nil
		}
	}
	slices.Sort(causes)
	return slices.Compact(causes)
}

func (a *absences) lostQuorum() []string {
	if q := a.Quorum; q == nil || q.Set == 0 || q.Reached {
		return nil
	}
	return a.voters()
}

// voters accounts for the voters that do not count because of a fault of their own.
func (a *absences) voters() []string {
	if a.Quorum == nil {
		return nil
	}
	var faulty []string
	for i := range a.Quorum.Voters {
		if v := &a.Quorum.Voters[i]; v.Fault != "" && !v.Waiting() {
			faulty = append(faulty, v.Name)
		}
	}
	return a.of(faulty...)
}

// outage accounts for a service that is not known to run.
func (a *absences) outage(svc *api.Service) []string {
	switch why := a.locate(svc).Why; {
	case why == api.WhyNotHeard:
		return a.standbys(svc)
	case why == api.WhyNoQuorum:
		return a.lostQuorum()
	case !svc.Strict(), a.hasFailed(svc), len(svc.Select(lacksOnlyLease)) == 0:
		return nil
	}
	if l := a.LeaseOf(svc); l != nil && l.Waits != "" && a.Quorum.Reached {
		return a.of(l.Holder)
	}
	return a.lostQuorum()
}

// lacksOnlyLease reports whether an instance of a strict service could start once its node has the lease.
func lacksOnlyLease(i *api.Instance) bool {
	return i.Offered() && !i.Has(api.FlagOutOfDate) && !i.Has(api.FlagLacking)
}

// exposure accounts for a service that is not protected.
func (a *absences) exposure(svc *api.Service) []string {
	switch p := svc.Protected; {
	case p.Cause == api.CauseQuorum:
		return a.voters()
	case p.Cause == api.CauseNotHeard, p.Cause == api.CauseNoStandby && len(svc.Instances) == 1 && svc.Anycast == nil:
		return a.of(p.Node)
	case p.Cause == api.CauseNoStandby:
		return a.standbys(svc)
	}
	return nil
}

// standbys accounts for the nodes that have a service and do not serve it.
func (a *absences) standbys(svc *api.Service) []string {
	var idle []string
	if svc.Anycast != nil {
		for i := range svc.Anycast.Nodes {
			if n := &svc.Anycast.Nodes[i]; !n.Serves() {
				idle = append(idle, n.Node)
			}
		}
		return a.of(idle...)
	}
	for _, i := range svc.Select((*api.Instance).Offered) {
		if !i.Runs() || !a.reachable(i) {
			idle = append(idle, i.Title())
		}
	}
	return a.of(idle...)
}

// replicas accounts for the replicas that are not up to date. One that is set aside stays so when its node returns.
func (a *absences) replicas(svc *api.Service) []string {
	if svc.Mirror == nil {
		return nil
	}
	var stale []string
	for i := range svc.Mirror.Copies {
		switch c := &svc.Mirror.Copies[i]; {
		case c.State == api.CopySetAside:
			return nil
		case !c.UpToDate():
			stale = append(stale, c.Node)
		}
	}
	return a.of(stale...)
}
