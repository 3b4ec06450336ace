package web

import (
	"srr/internal/api"
	"srr/internal/api/diagnosis"
)

type membersData struct {
	*api.Shared
	Rows []memberRow
	Edit bool
}

type memberRow struct {
	api.SharedMember
	ID, Class string
}

// members shows the revision and state of each member of a shared cluster.
func (s *Server) members(v *visit) (page, error) {
	if v.snap.Shared == nil {
		return page{}, errNoPage
	}
	d := membersData{Shared: v.snap.Shared, Edit: s.mayEdit(v)}
	for _, m := range d.Members {
		d.Rows = append(d.Rows, memberRow{m, partID("member", m.Name), levelClass[diagnosis.MemberLevel(&m)]})
	}
	return page{Title: "Members", Name: "members", Data: d, Live: onChange, Help: "members"}, nil
}
