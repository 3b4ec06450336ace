package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/service"
)

func newProblem(severity api.Severity, subject, text string, since time.Time, r remedy) api.Problem {
	return api.Problem{Severity: severity, Subject: subject, Text: text, Since: since, Advice: r.advice, Action: r.action}
}

var severityOrder = map[api.Severity]int{api.Critical: 0, api.Warning: 1, api.Notice: 2}

// Problems returns all problems, the most severe first.
func Problems(s *api.Snapshot) []api.Problem {
	own, cluster := ProblemsByOrigin(s)
	p := slices.Concat(own, cluster)
	slices.SortStableFunc(p, func(a, b api.Problem) int {
		return cmp.Compare(severityOrder[a.Severity], severityOrder[b.Severity])
	})
	return p
}

// ProblemsByOrigin returns separately the problems that only the responding node knows (its medium, gate and alarms),
// and those of units, services and nodes, which every node sees.
func ProblemsByOrigin(s *api.Snapshot) (own, cluster []api.Problem) {
	v := newView(s)
	said := map[alarmKey]*api.Problem{}
	note := func(list []api.Problem, found []problem) []api.Problem {
		for k := range found {
			if f := &found[k]; f.alarm.code != "" {
				said[f.alarm] = &f.Problem
				f.dateFromAlarm(s.Alarms)
			}
		}
		for k := range found {
			list = append(list, found[k].Problem)
		}
		return list
	}
	own = note(own, selfProblems(s))
	for i := range s.Services {
		own = note(own, addressProblems(&s.Services[i]))
	}
	for i := range s.Units {
		cluster = note(cluster, v.unitProblems(&s.Units[i]))
	}
	for i := range s.Services {
		cluster = note(cluster, v.serviceProblems(&s.Services[i]))
		cluster = note(cluster, v.replicaProblems(&s.Services[i]))
	}
	for i := range s.Nodes {
		cluster = note(cluster, v.memberProblems(&s.Nodes[i]))
	}
	cluster = append(cluster, sharedProblems(s)...)
	for i := range s.Alarms {
		a := &s.Alarms[i]
		key := alarmKey{a.Code, a.Service}
		if a.Code == "last" { // this alarm also reports a failing check
			key.code = "check"
		}
		if said[key] == nil {
			own = append(own, alarmProblem(s, a))
		}
	}
	return own, cluster
}

// problem is an api.Problem with the key of the local alarm that it duplicates, so that only one of them is shown.
type problem struct {
	api.Problem
	alarm alarmKey
	// cause and node identify the protection verdict that reports the same in less detail.
	cause api.Cause
	node  string
}

type alarmKey struct{ code, service string }

// dateFromAlarm corrects the age of a problem that begins without a state change of its instance.
func (p *problem) dateFromAlarm(alarms []api.Alarm) {
	if p.alarm.code != "check" && p.alarm.code != "address" {
		return
	}
	for k := range alarms {
		if a := &alarms[k]; (alarmKey{a.Code, a.Service}) == p.alarm && a.Since.After(p.Since) {
			p.Since = a.Since
		}
	}
}

// Degraded reports whether one of the problems is more than a notice.
func Degraded(problems []api.Problem) bool {
	return slices.ContainsFunc(problems, func(p api.Problem) bool { return p.Severity != api.Notice })
}

func selfProblems(s *api.Snapshot) []problem {
	var p []problem
	add := func(severity api.Severity, alarm, text string, since time.Time, advice string) {
		p = append(p, problem{Problem: newProblem(severity, "this node", text, since, advise(advice)), alarm: alarmKey{code: alarm}})
	}
	if s.Medium.State != api.MediumUp {
		add(api.Critical, "medium", join("the medium ("+s.Medium.Kind+") is "+s.Medium.State, s.Medium.Error), s.Medium.Since, "srrctl doctor")
	}
	switch reasons := strings.Join(s.Gate.Reasons, "; "); s.Gate.State {
	case api.GateCutOff:
		add(api.Critical, "cut off", join("cut off: starts nothing, announces only addresses whose interface or routing session is up", reasons), s.Gate.Since, "check the links and routers adjacent to this node")
	case api.GateJoining:
		add(api.Notice, "", join("joining: starts nothing yet", reasons), s.Gate.Since, "")
	}
	return p
}

func alarmProblem(s *api.Snapshot, a *api.Alarm) api.Problem {
	subject := a.Service
	if a.RouterID != 0 {
		subject = strings.TrimSpace(subject + " node " + s.NodeTitle(a.RouterID))
	}
	return newProblem(a.Severity, cmp.Or(subject, "cluster"), a.Text, a.Since, remedy{a.Advice, a.Action})
}

func (v *view) unitProblems(u *api.Unit) []problem {
	name := u.Title()
	if u.Stopped() {
		text := "stopped by " + cmp.Or(u.Intent.Author, "an operator")
		run := api.RequestAction("Run", 0, api.Request{Verb: api.Run, Unit: u.Word()})
		return single(newProblem(api.Notice, name, join(text, u.Intent.Reason), time.Time{}, v.actionOnNodeFor(u.Key(), run)))
	}
	if u.Colocated != "" && !v.blind && !v.ineligible(u) {
		return single(newProblem(api.Notice, name, u.Colocated, time.Time{}, advise(v.adviceOnNodeFor(u.Key(), "srrctl explain "+u.Word()))))
	}
	if v.blind || !v.local[u.Key()] {
		return nil // the candidates are unknown
	}
	if u.Eligible == 0 && v.ineligible(u) {
		why := cmp.Or(v.Lacks(u.Key()), v.noLeader(u), "no node may run it")
		return single(newProblem(api.Critical, name, "runs nowhere: "+why, time.Time{}, advise("srrctl explain "+u.Word())))
	}
	return nil
}

// noLeader explains an ineligible unit if one of its members is on standby on a reachable node; otherwise it returns
// "".
func (v *view) noLeader(u *api.Unit) string {
	for i := range v.Services {
		if svc := &v.Services[i]; svc.Unit() == u.Key() && len(svc.Select(func(i *api.Instance) bool { return i.Has(api.FlagStandby) && v.reachable(i) })) > 0 {
			return "no node leads, by the checks of " + svc.Name
		}
	}
	return ""
}

func single(p api.Problem) []problem { return []problem{{Problem: p}} }

// ineligible reports whether a member does not run because no node may run the unit.
func (v *view) ineligible(u *api.Unit) bool {
	return slices.ContainsFunc(u.Members, func(name string) bool {
		svc := v.services[name]
		return svc != nil && v.locate(svc).Why == api.WhyIneligible
	})
}

// adviceOnNodeFor prefixes a command about a unit with the node to run it on, if the unit is not configured locally.
func (v *view) adviceOnNodeFor(u service.Unit, command string) string {
	if n := v.nodeFor(u); n != nil && !n.Self {
		return "on " + n.Title() + ": " + command
	}
	return command
}

// NodeFor returns a node that accepts commands about a unit, preferably the responding one. It returns nil if no node
// with the unit is up.
func NodeFor(s *api.Snapshot, u service.Unit) *api.Node { return newView(s).nodeFor(u) }

func (v *view) nodeFor(u service.Unit) *api.Node {
	if v.local[u] {
		return v.nodes[v.RouterID]
	}
	for i := range v.Services {
		svc := &v.Services[i]
		if svc.Unit() != u {
			continue
		}
		for k := range svc.Instances {
			if n := v.nodes[svc.Instances[k].RouterID]; n != nil && n.State == api.NodeUp {
				return n
			}
		}
	}
	return nil
}

// neighbors is the command that shows a node's OSPF adjacencies.
const neighbors = "vtysh -c 'show ip ospf neighbor'"

func (v *view) nodeProblems(n *api.Node) []problem {
	subject, neighbors := "node "+n.Title(), neighbors
	if v.Medium.Kind == api.MediumPeers {
		neighbors = "srrctl doctor"
	}
	var p []problem
	add := func(severity api.Severity, text string, since time.Time, r remedy) {
		p = append(p, problem{Problem: newProblem(severity, subject, text, since, r)})
	}
	there := func(title string, verb api.Verb) remedy {
		return actionRemedy(api.RequestAction(title, n.RouterID, api.Request{Verb: verb}), "there: ")
	}
	detached := api.Warning
	if isDetached(v.Snapshot, n) {
		detached = api.Notice
	}
	switch {
	case n.State == api.NodeDown && !v.blind:
		add(api.Warning, "cannot be reached", n.Since, advise("check its power and its links; there: "+neighbors))
	case n.State == api.NodeSuspect:
		add(api.Warning, join("suspected to be down", n.Source), n.Since, remedy{})
	case n.State == api.NodeSilent && !n.Has(api.FlagDetached):
		add(api.Warning, "is reachable, but srrd there is silent", n.Since, advise("there: systemctl status srrd"))
	}
	if n.State == api.NodeDown {
		return p // its flags may be long outdated
	}
	for _, f := range []struct {
		flag, text string
		remedy     remedy
		severity   api.Severity
	}{
		{api.FlagCutOff, "cut off from all routers", advise("there: " + neighbors), api.Warning},
		{api.FlagNoWatchdog, "has no working watchdog, and starts no strict service", advise("there: srrctl doctor"), api.Warning},
		{api.FlagNotDurable, "cannot write its state to the disk", advise("there: df -h /var/lib/srr"), api.Warning},
		{api.FlagSelfDoubt, "was recently paused or starved of CPU time", advise("if that is routine there, set tolerance (docs/stalls.md)"), api.Warning},
		{api.FlagDetached, "detached: services run without a daemon", advise("there: systemctl start srrd"), detached},
		{api.FlagMaintenance, "in maintenance: srrd starts and stops nothing there", there("End maintenance", api.Maintenance), api.Notice},
		{api.FlagDrained, "drained", there("Undrain", api.Undrain), api.Notice},
		{api.FlagProbing, "new services wait until its probes have ended and its strays have stopped", remedy{}, api.Notice},
		{api.FlagJoinGate, "joining, or cannot announce addresses: starts nothing yet", advise("there: srrctl status"), api.Notice},
	} {
		if !n.Has(f.flag) || n.Self && (f.flag == api.FlagCutOff || f.flag == api.FlagJoinGate) {
			continue
		}
		add(f.severity, f.text, time.Time{}, f.remedy)
		if n.Self && (f.flag == api.FlagNotDurable || f.flag == api.FlagNoWatchdog) {
			last := &p[len(p)-1]
			last.alarm.code = "not-durable"
			last.Text = join(f.text, v.alarmText("not-durable"))
		}
	}
	return append(p, v.announceProblems(n)...)
}

// announceProblems returns one problem for all services whose addresses a node cannot announce. Only that node knows
// the reason.
func (v *view) announceProblems(n *api.Node) []problem {
	const code, shown = "cannot-announce", 5
	found := api.Problem{Severity: api.Warning, Subject: "node " + n.Title(), Advice: "there: srrctl doctor"}
	var names []string
	for k := range v.Services {
		if i := v.Services[k].On(n.RouterID); i != nil && i.Has(api.FlagUnreached) && v.reachable(i) {
			if names = append(names, v.Services[k].Name); dependsOnInstance(&v.Services[k], i) {
				found.Severity = api.Critical
			}
		}
	}
	if len(names) == 0 {
		return nil
	}
	if len(names) > shown {
		names = append(names[:shown], fmt.Sprintf("and %d more", len(names)-shown))
	}
	found.Text = "cannot announce all addresses of " + strings.Join(names, ", ")
	if !n.Self {
		return single(found)
	}
	found.Text, found.Advice = join(found.Text, v.alarmText(code)), "srrctl doctor"
	return []problem{{Problem: found, alarm: alarmKey{code: code}}}
}

func (v *view) alarmText(code string) string {
	for i := range v.Alarms {
		if v.Alarms[i].Code == code {
			return v.Alarms[i].Text
		}
	}
	return ""
}

// join appends an optional detail to a text.
func join(text, detail string) string {
	if detail == "" {
		return text
	}
	return text + ": " + detail
}

func repeatSuffix(n int) string {
	if n <= 1 {
		return ""
	}
	return fmt.Sprintf(" (%d times)", n)
}
