package console

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/api/command"
	"srr/internal/status/diagnosis"
)

// serviceData answers where a service runs, why, whether it is protected, and what happened.
type serviceData struct {
	serviceRow
	Snap       *api.Snapshot
	Unit       *api.Unit    // nil if the snapshot lacks it
	Explain    *api.Explain // nil: the service is not configured on this node
	Instances  []instanceRow
	Unreported []chip
	Disk       *diskView
	Record     serviceRecord
	Edit       bool // this user may change its configuration here
}

type instanceRow struct {
	instanceView
	Verbs []verbLink
}

func servicePath(name string) string { return "/services/" + url.PathEscape(name) }

func (s *Server) service(v *visit) (page, error) {
	svc, err := v.snap.FindService(v.r.PathValue("service"))
	if err != nil {
		return page{}, err
	}
	d := serviceData{
		serviceRow: serviceRowOf(svc, whereByName(&v.snap)[svc.Name]), Snap: &v.snap, Unit: unitOf(&v.snap, svc),
		Unreported: unreportedChips(svc), Disk: diskOf(v, svc), Edit: (svc.OwnFile || svc.Shared) && s.mayEdit(v),
	}
	d.Group = groupMarks(&v.snap)[svc.Group]
	if d.Unit != nil {
		d.Verbs = slices.Concat(
			clusterVerbs(v, command.ForService, command.Target{Service: svc}, d.Unit),
			clusterVerbs(v, command.ForUnit, command.Target{Unit: d.Unit, Service: svc}, d.Unit),
		)
	}
	for i := range svc.Instances {
		inst := &svc.Instances[i]
		row := instanceRow{instanceView: viewOf(svc, inst)}
		if n, err := v.snap.FindNode(inst.RouterID.String()); err == nil {
			row.Verbs = offered(v, command.ForInstance, command.Target{Service: svc, Instance: inst, Node: n})
		}
		d.Instances = append(d.Instances, row)
	}
	d.Explain, err = s.explain(v, svc)
	if err != nil {
		return page{}, err
	}
	periods, err := limited(s, v, func(ctx context.Context) ([]api.Period, error) { return s.srrd.Periods(ctx, svc.Name) })
	d.Record = recordOf(&v.snap, periods)
	if err != nil { // The rest of the page matters more, and an older srrd has no periods.
		d.Record.Trouble = err.Error()
	}
	return page{Title: svc.Name, Name: "service", Data: d, Live: onChange, Help: "services"}, nil
}

// explain returns the reasons for the placement of a service; nil if this node does not have it.
func (s *Server) explain(v *visit, svc *api.Service) (*api.Explain, error) {
	if !svc.Local {
		return nil, nil
	}
	e, err := limited(s, v, func(ctx context.Context) (api.Explain, error) { return s.srrd.Explain(ctx, unitWord(svc.Unit())) })
	switch {
	case errors.Is(err, api.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	e.Verdict = verdictFor(&v.snap, svc, &e)
	return &e, nil
}

// verdictFor replaces the verdict on a unit where that would not say why one service runs where it does.
func verdictFor(s *api.Snapshot, svc *api.Service, e *api.Explain) string {
	u, on := unitOf(s, svc), svc.Running()
	switch {
	case len(on) == 0 && svc.StoppedMember == svc.Name:
		return svc.Name + " does not run, because an operator has stopped it"
	case len(on) == 0 && svc.StoppedMember != "":
		return fmt.Sprintf("%s does not run, because an operator has stopped %s, on which it depends", svc.Name, svc.StoppedMember)
	case u == nil, u.Colocated != "", len(on) != 1, len(e.Candidates) < 2, e.Candidates[0].RouterID != on[0].RouterID:
		return e.Verdict
	}
	var reasons []string
	for _, c := range e.Candidates[1:] {
		if c.Eligible {
			return e.Verdict
		}
		reasons = append(reasons, c.Node+": "+strings.Join(c.WhyNot, ", "))
	}
	return fmt.Sprintf("%s is on %s, because no other node is eligible (%s)", u.Title(), on[0].Title(), strings.Join(reasons, "; "))
}

func unitOf(s *api.Snapshot, svc *api.Service) *api.Unit {
	for i := range s.Units {
		if u := &s.Units[i]; u.Key() == svc.Unit() {
			return u
		}
	}
	return nil
}

// unitVerbs are the commands for a service or group as a whole.
func unitVerbs(v *visit, u *api.Unit) []verbLink {
	return clusterVerbs(v, command.ForUnit, command.Target{Unit: u}, u)
}

// clusterVerbs are commands that act in the whole cluster. A node that has the unit takes them.
func clusterVerbs(v *visit, scope command.Scope, t command.Target, u *api.Unit) []verbLink {
	if v.commandNodes == nil {
		v.commandNodes = diagnosis.CommandNodes(&v.snap)
	}
	switch n := v.commandNodes[u.Key()]; {
	case n == nil:
		return nil
	case !n.Self:
		t.Node = n
	}
	return offered(v, scope, t)
}
