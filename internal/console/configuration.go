package console

import (
	"path"
	"strings"

	"srr/internal/api"
	"srr/internal/identity"
	"srr/internal/status/diagnosis"
)

// configurationRow is one service as this node, or another, has it configured.
type configurationRow struct {
	ID          string
	Service     *api.Service
	Group       *groupMark
	Instance    *api.Instance // of this node; else the first that is known
	Class, Word string
	Preference  int
	Scope       string
	Area        string
	Origin      string // in a shared cluster, the label of a service from this node's own files
}

type configurationData struct {
	Snap        *api.Snapshot
	Here, There []configurationRow // configured on this node; on others only
	Edit        bool               // services may be changed here, by this user
	OSPF        bool               // scopes and areas have a meaning
	EditThere   bool               // also the services of other nodes, which may be shared
	Closed      bool               // the user's role would allow editing, but the node does not
}

func (s *Server) configuration(v *visit) (page, error) {
	d := configurationData{Snap: &v.snap, OSPF: hasOSPF(&v.snap), Edit: s.mayEdit(v), Closed: v.user.Role >= identity.Administrator && !s.opt.Settings.Edit}
	d.EditThere = d.Edit && v.snap.Shared != nil
	groups := groupMarks(&v.snap)
	for i := range v.snap.Services {
		svc := &v.snap.Services[i]
		row := configurationRow{ID: partID("service", svc.Name), Service: svc, Group: groups[svc.Group], Class: "off"}
		if len(svc.Instances) > 0 {
			row.Instance = svc.On(v.snap.RouterID)
			if row.Instance == nil {
				row.Instance = &svc.Instances[0]
			}
			row.Class, row.Word = levelClass[diagnosis.InstanceLevel(row.Instance)], row.Instance.Word()
			row.Preference = row.Instance.Preference
		}
		row.Scope, row.Area = splitScope(svc.Scope)
		switch {
		case overrides(&v.snap, svc.Name):
			row.Origin = "local override"
		case v.snap.Shared != nil && svc.Local && !svc.Shared:
			row.Origin = "local"
		}
		if svc.Local {
			d.Here = append(d.Here, row)
		} else {
			d.There = append(d.There, row)
		}
	}
	return page{Title: "Configuration", Name: "configuration", Data: d, Live: onChange, Help: "configuration"}, nil
}

// mayEdit reports whether the user may change services here.
func (s *Server) mayEdit(v *visit) bool {
	return v.user.Role >= identity.Administrator && s.opt.Settings.Edit
}

// Place is where the service is configured on this node, in short.
func (r configurationRow) Place() string {
	file, line, _ := strings.Cut(path.Base(r.Service.File), ":")
	line, _, _ = strings.Cut(line, ":")
	return file + " line " + line
}

// editableRows are rows with optional edit links.
type editableRows struct {
	Rows       []configurationRow
	Edit, OSPF bool
}
