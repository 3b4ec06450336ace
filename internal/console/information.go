package console

import (
	"runtime"

	"srr/internal/api"
	"srr/internal/base/version"
)

type informationData struct {
	Snap    *api.Snapshot
	OSPF    bool
	Version string
	Go      string
	User    string
	Role    string
	Via     string
	Machine machine
}

func (s *Server) information(v *visit) (page, error) {
	d := informationData{
		Snap: &v.snap, OSPF: hasOSPF(&v.snap), Version: version.Version(), Go: runtime.Version(), User: v.user.Name, Role: v.user.Role.String(),
		Via: v.user.Via, Machine: machineOf(""),
	}
	return page{Title: "Help", Name: "information", Data: d, Help: "information"}, nil
}
