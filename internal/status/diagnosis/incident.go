package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
)

// Incident is one entry of a list for people: a problem, with everything that follows from it.
type Incident struct {
	// Problem is the cause, or a summary of several. It has the worst severity of the incident.
	api.Problem
	Causes       []api.Problem // only if there are several, and the summary does not say it all
	Consequences []api.Problem // condensed, the most severe first
	Impact       string        // the affected services in one line
	Compound     bool          // it stands for several problems, including those that are left out
	absent       []string      // the members whose absence is the cause
}

// Fold arranges problems by cause, the most severe first. A problem that only restates its cause is left out. Every
// other one appears exactly once, if only among the Subjects of a condensed one.
func Fold(problems []api.Problem) (all []Incident) {
	leader := leaders(problems)
	causes, consequences := map[string][]api.Problem{}, map[string][]api.Problem{}
	var order []string
	var rest []api.Problem
	for _, p := range problems {
		switch {
		case p.Absent != "":
			l := leader[p.Absent]
			if causes[l] == nil {
				order = append(order, l)
			}
			causes[l] = append(causes[l], p)
		case len(p.CausedBy) > 0 && leader[p.CausedBy[0]] != "":
			l := leader[p.CausedBy[0]]
			consequences[l] = append(consequences[l], p)
		default:
			rest = append(rest, p)
		}
	}
	for _, l := range order {
		all = append(all, newIncident(causes[l], consequences[l]))
	}
	all = append(all, foldOutages(Condense(rest))...)
	slices.SortStableFunc(all, func(a, b Incident) int { return worstFirst(a.Problem, b.Problem) })
	return all
}

// foldOutages makes an incident of each problem, but puts the outage of a service beneath its first failure.
func foldOutages(problems []api.Problem) (all []Incident) {
	failure := map[string]int{}
	for i, p := range slices.Backward(problems) {
		if p.Code == alarm.Failed && p.About.Service != "" {
			failure[p.About.Service] = i
		}
	}
	outages := map[int][]api.Problem{}
	var kept []int
	for i, p := range problems {
		if k, failed := failure[p.About.Service]; failed && (p.Code == alarm.Ineligible || p.Code == alarm.NotRunning) {
			outages[k] = append(outages[k], p)
		} else {
			kept = append(kept, i)
		}
	}
	for _, i := range kept {
		in := newIncident(problems[i:i+1], outages[i])
		in.Impact = "" // a failed instance need not have stopped
		all = append(all, in)
	}
	return all
}

// leaders maps the absent members of one incident to the same one of them. Nodes that cannot be reached are one
// incident, and so are members whose absences have a common consequence.
func leaders(problems []api.Problem) map[string]string {
	leader := map[string]string{}
	var unreachable string
	for i := range problems {
		switch p := &problems[i]; {
		case p.Absent == "":
		case p.Code == alarm.Unreachable:
			unreachable = cmp.Or(unreachable, p.Absent)
			leader[p.Absent] = unreachable
		default:
			leader[p.Absent] = p.Absent
		}
	}
	for i := range problems {
		for _, member := range problems[i].CausedBy {
			from, to := leader[member], leader[problems[i].CausedBy[0]]
			if from == to {
				continue
			}
			for m, l := range leader {
				if l == from {
					leader[m] = to
				}
			}
		}
	}
	return leader
}

func newIncident(causes, consequences []api.Problem) Incident {
	slices.SortStableFunc(causes, func(a, b api.Problem) int { return cmp.Compare(a.Absent, b.Absent) })
	slices.SortStableFunc(consequences, worstFirst)
	in := Incident{Problem: causes[0], Impact: impact(consequences), Compound: len(causes)+len(consequences) > 1}
	in.Consequences = slices.DeleteFunc(Condense(consequences), func(p api.Problem) bool { return p.Code == alarm.Voter })
	for i := range causes {
		if causes[i].Absent != "" {
			in.absent = append(in.absent, causes[i].Absent)
		}
	}
	differs := func(p api.Problem) bool { return p.Code != alarm.Unreachable || p.Text != causes[0].Text }
	switch {
	case len(causes) == 1:
	case slices.ContainsFunc(causes, differs):
		in.Problem, in.Causes = headline(causes), causes
	default:
		in.Problem = allUnreachable(causes)
	}
	in.Severity = slices.MinFunc(slices.Concat(causes, consequences), worstFirst).Severity
	return in
}

// headline sums up several causes. It dates from the last one, which has completed the incident.
func headline(causes []api.Problem) api.Problem {
	sum := api.Problem{Code: causes[0].Code, About: api.Subject{Kind: api.SubjectCluster}, Text: "cannot be reached"}
	var names []string
	for i := range causes {
		p := &causes[i]
		names = append(names, p.Absent)
		if p.Code != alarm.Unreachable {
			sum.Text = "do not respond"
		}
		if p.Since.After(sum.Since) {
			sum.Since = p.Since
		}
	}
	sum.Subject = "nodes " + someOf(names)
	if slices.ContainsFunc(causes, func(p api.Problem) bool { return p.Code == alarm.StorageWitness }) {
		sum.Subject = someOf(names)
		sum.Text = "are not available"
	}
	return sum
}

// allUnreachable takes the place of equal reports of unreachable nodes, and so offers their actions.
func allUnreachable(causes []api.Problem) api.Problem {
	sum := headline(causes)
	sum.Text = causes[0].Text
	sum.Advice = "check their power and their links"
	for i := range causes {
		if a := causes[i].Action; a != nil {
			sum.Alternatives = append(sum.Alternatives, a)
		}
		sum.Alternatives = append(sum.Alternatives, causes[i].Alternatives...)
	}
	switch {
	case slices.ContainsFunc(sum.Alternatives, func(a *api.Action) bool { return a.Shared != nil }):
		sum.Advice += "; if one is retired: " + removeAction("NODE").Command()
		sum.Advice += "; only if one is permanently lost: " + replaceAction("NODE").Command()
	case len(sum.Alternatives) > 0:
		sum.Advice += "; if one is retired: srrctl forget NODE"
	}
	return sum
}

// Includes reports whether a problem reports an absence in this incident, or follows from one.
func (in *Incident) Includes(p *api.Problem) bool {
	return slices.ContainsFunc(in.absent, func(m string) bool { return m == p.Absent || slices.Contains(p.CausedBy, m) })
}

// impacts are the effects on services, worst first.
var impacts = []struct {
	words string
	codes []alarm.Code
}{
	{"stopped", []alarm.Code{alarm.NotRunning, alarm.Ineligible}},
	{"not known to run", []alarm.Code{alarm.NotSeen}},
	{"unprotected", []alarm.Code{alarm.NotProtected}},
}

func impact(consequences []api.Problem) string {
	var parts []string
	for _, effect := range impacts {
		var names []string
		for i := range consequences {
			if p := &consequences[i]; slices.Contains(effect.codes, p.Code) {
				names = append(names, p.Subject)
			}
		}
		if names != nil {
			parts = append(parts, effect.words+": "+someOf(names))
		}
	}
	return strings.Join(parts, "; ")
}

// someOf lists the first few names, and counts the rest.
func someOf(names []string) string {
	const shown = 5
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}
