package web

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/api/diagnosis"
)

// banner is the state of the cluster in one line.
type banner struct {
	diagnosis.Tally
	Critical, Warning, Notice int
	Class                     string
	Alone                     string // why this node sees none of the others
}

func bannerOf(s *api.Snapshot) banner {
	return countUp(s, diagnosis.Condense(diagnosis.Problems(s)))
}

// Verdicts sums up the verdicts in words.
func (b banner) Verdicts() string { return b.Tally.Verdicts() }

// countUp gives the class "note" to a cluster without a warning that lacks the evidence for "ok".
func countUp(s *api.Snapshot, problems []api.Problem) banner {
	b := banner{Tally: diagnosis.Count(s), Alone: diagnosis.Isolation(s), Class: "ok"}
	for i := range problems {
		switch problems[i].Severity {
		case api.Critical:
			b.Critical++
		case api.Warning:
			b.Warning++
		default:
			b.Notice++
		}
	}
	switch {
	case b.Critical > 0:
		b.Class = "bad"
	case b.Warning > 0:
		b.Class = "warn"
	case diagnosis.Assurance(s) == "":
		b.Class = "note"
	}
	return b
}

// overviewData is the overview page: problems first, then the placement of services.
type overviewData struct {
	Banner   banner
	Snap     *api.Snapshot
	Problems []problemRow
	Services []serviceRow
	Quorum   *quorumView
	Disks    []*diskView
	Nodes    []nodeRow
}

type problemRow struct {
	api.Problem
	ID, Class, Link string
	Do              *verbLink  // the advised action, if the console offers it
	Group           *groupMark // if it is about one
}

var severityClass = map[api.Severity]string{api.Critical: "bad", api.Warning: "warn", api.Notice: "note"}

// serviceRow is one service with its placement.
type serviceRow struct {
	ID        string
	Service   *api.Service
	Group     *groupMark // nil: it is in none
	Unit      string     // as api.Unit.Word returns it
	Running   []*api.Instance
	Moving    []*api.Instance // starting or stopping
	Elsewhere []chip
	Class     string
	Place     string // instead of Running, in words
}

// chip is the badge of an instance.
type chip struct {
	Title, Word, Class, Path string
}

func (s *Server) overview(v *visit) (page, error) {
	problems := diagnosis.Condense(diagnosis.Problems(&v.snap))
	d := overviewData{Banner: countUp(&v.snap, problems), Snap: &v.snap, Quorum: quorumOf(v), Nodes: nodeRows(&v.snap)}
	groups := groupMarks(&v.snap)
	seen := map[string]int{}
	for _, p := range problems {
		id := partID("problem", p.Subject, p.Text)
		if seen[id]++; seen[id] > 1 {
			id = fmt.Sprintf("%s-%d", id, seen[id])
		}
		row := problemRow{Problem: p, ID: id, Class: severityClass[p.Severity], Link: subjectPath(&v.snap, p.Subject), Do: actionLink(v, p.Action)}
		if name, is := strings.CutPrefix(p.Subject, "group "); is {
			row.Group = groups[name]
		}
		d.Problems = append(d.Problems, row)
	}
	for i, w := range diagnosis.LocateAll(&v.snap) {
		row := serviceRowOf(&v.snap.Services[i], w)
		row.Group, row.Class = groups[row.Service.Group], withVerdicts(row.Class, row.Service)
		d.Services = append(d.Services, row)
		if disk := diskOf(v, row.Service); disk != nil {
			d.Disks = append(d.Disks, disk)
		}
	}
	// Services that do not run come first; groups stay together.
	slices.SortStableFunc(d.Services, func(a, b serviceRow) int {
		return cmp.Or(cmp.Compare(rowOrder[a.Class], rowOrder[b.Class]), cmp.Compare(a.Unit, b.Unit))
	})
	return page{Title: "Overview", Name: "overview", Data: d, Live: onChange, Help: "overview"}, nil
}

var rowOrder = map[string]int{"bad": -4, "warn": -3, "busy": -2, "note": -1}

func serviceRowOf(svc *api.Service, w diagnosis.Where) serviceRow {
	r := serviceRow{
		ID: partID("service", svc.Name), Service: svc, Unit: svc.Unit().Name, Class: "ok",
		Running: svc.Running(), Moving: svc.InTransition(), Place: string(w.Why),
	}
	switch {
	case w.Runs == api.Running && w.Copies() > 1:
		r.Class = "bad"
	case w.Runs == api.Running && svc.Anycast != nil && svc.Anycast.Serving > 0 && svc.Anycast.BelowMin():
		r.Class = "warn"
	case w.Runs == api.NotKnown:
		r.Class, r.Place = "warn", "not known"
		if len(w.On) > 0 {
			r.Place += ", last on " + w.Titles()
		}
	case w.Why == api.WhyChanging, w.Why == api.WhyJoining:
		r.Class = "busy"
	case w.Outage():
		r.Class, r.Place = "bad", "nowhere"
	case w.Runs == api.NotRunning:
		r.Class = "off"
	}
	idle := func(i *api.Instance) bool {
		n := svc.Anycast.On(i.RouterID)
		return !i.Runs() || n != nil && !n.Serves()
	}
	if r.Running = slices.DeleteFunc(r.Running, idle); w.Runs == api.Running && len(r.Running) == 0 {
		r.Place = "no instance serves"
	}
	for _, inst := range svc.Select(idle) {
		r.Elsewhere = append(r.Elsewhere, chipOf(svc, inst))
	}
	r.Elsewhere = append(r.Elsewhere, unreportedChips(svc)...)
	return r
}

// unreportedChips are the nodes of an anycast service of whose instance no record is left.
func unreportedChips(svc *api.Service) (out []chip) {
	if svc.Anycast == nil {
		return nil
	}
	for _, n := range svc.Anycast.Nodes {
		if svc.On(n.RouterID) == nil {
			out = append(out, chip{n.Node, string(n.State), "off", "/nodes/" + n.RouterID.String()})
		}
	}
	return out
}

func chipOf(svc *api.Service, i *api.Instance) chip {
	v := viewOf(svc, i)
	return chip{i.Title(), v.Word, v.Class, v.Path}
}

func instancePath(service string, i *api.Instance) string {
	return "/services/" + url.PathEscape(service) + "/" + i.RouterID.String()
}

// unitID is the anchor of a service's unit on the services page.
func unitID(svc *api.Service) string { return partID("unit", unitWord(svc.Unit())) }

func unitPath(word string) string { return "/services#" + partID("unit", word) }

// subjectPath returns the page of a problem's subject; "" if there is none.
func subjectPath(s *api.Snapshot, subject string) string {
	if _, name, ok := strings.Cut(subject, "node "); ok {
		if n, err := s.FindNode(name); err == nil {
			return "/nodes/" + n.RouterID.String()
		}
		return ""
	}
	if name, ok := strings.CutPrefix(subject, "group "); ok {
		return unitPath("group/" + name)
	}
	if svc, err := s.FindService(subject); err == nil {
		if svc.Group != "" {
			return unitPath("group/" + svc.Group)
		}
		return unitPath(svc.Name)
	}
	return ""
}
