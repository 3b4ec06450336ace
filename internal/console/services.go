package console

import (
	"slices"

	"srr/internal/api"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// servicesData is the global state of every service, by unit.
type servicesData struct {
	Snap  *api.Snapshot
	Units []unitView
	Edit  bool // this user may add a service here
}

// unitView is a group, or a service without one.
type unitView struct {
	ID       string
	Unit     *api.Unit
	Level    diagnosis.Level // of its worst member
	Group    *groupMark
	Members  []memberView
	Verbs    []verbLink
	Target   string // title of the node that an operator prefers
	Problems []problemRow
}

// Class is the color of the unit.
func (u unitView) Class() string { return levelClass[u.Level] }

// memberView is a service in its unit.
type memberView struct {
	Service    *api.Service
	Class      string
	Depth      int // depth in the dependency tree
	Running    []*api.Instance
	Instances  []instanceView
	Unreported []chip
}

type instanceView struct {
	*api.Instance
	Class, Word, Path string
	Stale             bool
}

func (s *Server) services(v *visit) (page, error) {
	d := servicesData{Snap: &v.snap, Edit: s.mayEdit(v)}
	byUnit := map[string][]problemRow{}
	for _, p := range diagnosis.Problems(&v.snap) {
		link := subjectPath(&v.snap, p.About)
		p.Advice = p.AdviceAt(&v.snap)
		byUnit[link] = append(byUnit[link], problemRow{Problem: p, Class: severityClass[p.Severity], Do: actionLink(v, p.Action)})
	}
	where, groups := whereByName(&v.snap), groupMarks(&v.snap)
	for i := range v.snap.Units {
		u := unitViewOf(v, &v.snap.Units[i], where)
		if u.Unit.Group {
			u.Group = groups[u.Unit.Name]
		}
		u.Problems = byUnit[unitPath(u.Unit.Word())]
		d.Units = append(d.Units, u)
	}
	slices.SortStableFunc(d.Units, func(a, b unitView) int { return worstFirst(a.Level, b.Level) })
	return page{Title: "Services", Name: "services", Data: d, Live: onChange, Help: "services"}, nil
}

// whereByName says of each service whether it runs, and where.
func whereByName(s *api.Snapshot) map[string]diagnosis.Where {
	out := make(map[string]diagnosis.Where, len(s.Services))
	for i, w := range diagnosis.LocateAll(s) {
		out[s.Services[i].Name] = w
	}
	return out
}

func unitViewOf(v *visit, u *api.Unit, where map[string]diagnosis.Where) unitView {
	out := unitView{ID: partID("unit", u.Word()), Unit: u, Verbs: unitVerbs(v, u)}
	if move := u.Moved(); move != nil {
		out.Target = v.snap.NodeTitle(move.Node)
	}
	depths := map[string]int{}
	for _, name := range inStartOrder(&v.snap, u.Members) {
		svc, err := v.snap.FindService(name)
		if err != nil {
			continue
		}
		row := serviceRowOf(svc, where[name])
		out.Level = max(out.Level, row.Level)
		m := memberView{Service: svc, Class: row.Class(), Depth: depthOf(svc, depths), Running: row.Running, Unreported: unreportedChips(svc)}
		for i := range svc.Instances {
			inst := &svc.Instances[i]
			m.Instances = append(m.Instances, viewOf(svc, inst))
		}
		out.Members = append(out.Members, m)
	}
	return out
}

// maxDepth is how deep a tree is drawn.
const maxDepth = 4

// depthOf returns a service's depth in the dependency tree. depths holds those of the services drawn before it.
func depthOf(svc *api.Service, depths map[string]int) int {
	d := 0
	for _, name := range svc.DependsOn {
		if below, drawn := depths[name]; drawn {
			d = max(d, below+1)
		}
	}
	depths[svc.Name] = min(d, maxDepth)
	return depths[svc.Name]
}

// inStartOrder sorts dependencies first. It terminates on a cycle, which no srrd would accept but another node may
// advertise.
func inStartOrder(s *api.Snapshot, members []string) []string {
	var out []string
	var add func(name string, depth int)
	add = func(name string, depth int) {
		if slices.Contains(out, name) || !slices.Contains(members, name) || depth > len(members) {
			return
		}
		if svc, err := s.FindService(name); err == nil {
			for _, d := range svc.DependsOn {
				add(d, depth+1)
			}
		}
		if !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	for _, m := range members {
		add(m, 0)
	}
	return out
}

func unitWord(u service.Unit) string {
	if u.Group {
		return "group/" + u.Name
	}
	return u.Name
}
