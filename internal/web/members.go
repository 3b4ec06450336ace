package web

import (
	"srr/internal/api"
	"srr/internal/api/command"
	"srr/internal/api/diagnosis"
)

type membersData struct {
	*api.Shared
	Rows  []memberRow
	Edit  bool
	Verbs []verbLink
}

type memberRow struct {
	api.SharedMember
	ID, Class string
	Verbs     []verbLink
}

// members shows the revision and state of each member of a shared cluster.
func (s *Server) members(v *visit) (page, error) {
	if v.snap.Shared == nil {
		return page{}, errNoPage
	}
	d := membersData{Shared: v.snap.Shared, Edit: s.mayEdit(v)}
	d.Verbs = offered(v, command.ForCluster, command.Target{})
	for _, m := range d.Members {
		row := memberRow{SharedMember: m, ID: partID("member", m.Name), Class: levelClass[diagnosis.MemberLevel(&m)]}
		row.Verbs = offered(v, command.ForMember, command.Target{Member: &m})
		d.Rows = append(d.Rows, row)
	}
	return page{Title: "Members", Name: "members", Data: d, Live: onChange, Help: "members"}, nil
}
