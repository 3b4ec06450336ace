package console

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// problemRow is a problem with its remedies, and with what is folded beneath it.
type problemRow struct {
	api.Problem
	ID, Class, Link      string
	Do                   *verbLink  // the advised action, if the console offers it
	Group                *groupMark // if it is about one
	Steps                []step
	Impact               string
	Causes, Consequences []problemRow
}

// Explanation returns the section of the manual about the problem's code.
func (r problemRow) Explanation() string {
	return "/docs/alarms.md#" + url.PathEscape(strings.ReplaceAll(string(r.Code), " ", "-"))
}

// step is one clause of a problem's advice.
type step struct {
	Text, Command string
	Do            *verbLink // the form that gives the command
	See           *verbLink // the page that stands for a command without a form
}

// headlines returns the problems that stand for the incidents.
func headlines(incidents []diagnosis.Incident) (all []api.Problem) {
	for i := range incidents {
		all = append(all, incidents[i].Problem)
	}
	return all
}

func (s *Server) problemList(v *visit, incidents []diagnosis.Incident, groups map[string]*groupMark) (list []problemRow) {
	rows := func(problems ...api.Problem) (out []problemRow) {
		for _, p := range problems {
			out = append(out, problemRow{
				Problem: p, Class: severityClass[p.Severity], Link: subjectPath(&v.snap, p.About), Group: groups[p.About.Group], Steps: s.steps(v, &p),
			})
		}
		return out
	}
	seen := map[string]int{}
	for i := range incidents {
		in := &incidents[i]
		row := rows(in.Problem)[0]
		row.Impact, row.Causes, row.Consequences = in.Impact, rows(in.Causes...), rows(in.Consequences...)
		row.ID = partID("problem", in.Subject, in.Text)
		seen[row.ID]++
		if n := seen[row.ID]; n > 1 {
			row.ID = fmt.Sprintf("%s-%d", row.ID, n)
		}
		list = append(list, row)
	}
	return list
}

// steps divides the advice into its clauses, and puts a button or a link beside each command of srrctl. Buttons come
// only from the problem's actions, never from its text.
func (s *Server) steps(v *visit, p *api.Problem) (all []step) {
	actions := slices.DeleteFunc(append([]*api.Action{p.Action}, p.Alternatives...), func(a *api.Action) bool {
		return a == nil || a.Change() == nil || a.Shared != nil && !s.mayEdit(v)
	})
	for _, clause := range api.ParseAdvice(p.AdviceAt(&v.snap)) {
		args := clause.Arguments(0)
		st := step{Text: clause.Text, Command: clause.CommandText()}
		if i := slices.IndexFunc(actions, func(a *api.Action) bool { return a.Change().CommandLine() == args }); i >= 0 {
			st.Do = actionLink(v, actions[i])
			actions = slices.Delete(actions, i, i+1)
		} else {
			st.See = s.pageOfCommand(v, p.About, strings.Fields(args))
		}
		if st.Text != "" || st.Command != "" {
			all = append(all, st)
		}
	}
	for _, a := range actions { // which the advice does not name
		all = append(all, step{Command: a.Command(), Do: actionLink(v, a)})
	}
	return all
}

// pageOfCommand returns the page that shows what a command would, or that edits the same definition; nil if there is none.
func (s *Server) pageOfCommand(v *visit, about api.Subject, args []string) *verbLink {
	args = append(args, "", "", "")
	switch args[0] {
	case "show", "explain", "output":
		return pageOfService(&v.snap, about, args[1])
	case "quorum", "fence":
		return &verbLink{Title: "Show the quorum", Path: "/nodes#quorum"}
	case "status", "doctor":
		if about.RouterID != 0 {
			return &verbLink{Title: "Show " + about.Node, Path: "/nodes/" + about.RouterID.String()}
		}
	case "lsdb":
		return &verbLink{Title: "Show the database", Path: "/lsdb"}
	case "events":
		return &verbLink{Title: "Show the events", Path: "/events"}
	case "config":
		if s.mayEdit(v) {
			return pageOfConfig(args[1], args[2])
		}
	}
	return nil
}

// pageOfService prefers the instance that a problem is about. name may also be that of a group.
func pageOfService(s *api.Snapshot, about api.Subject, name string) *verbLink {
	svc, err := s.FindService(name)
	switch {
	case about.Group != "":
		return &verbLink{Title: "Show " + about.Title(), Path: subjectPath(s, about)}
	case err != nil:
		return nil
	case svc.On(about.RouterID) != nil:
		return &verbLink{Title: "Show " + name, Path: instancePath(name, svc.On(about.RouterID))}
	}
	return &verbLink{Title: "Show " + name, Path: servicePath(name)}
}

func pageOfConfig(verb, name string) *verbLink {
	switch verb {
	case "apply":
		return &verbLink{Title: "New service", Path: "/configure"}
	case "edit":
		return &verbLink{Title: "Edit " + name, Path: "/configure?service=" + url.QueryEscape(name)}
	case "history", "resolve", "rollback":
		return &verbLink{Title: "Show the history", Path: "/history"}
	}
	return nil
}
