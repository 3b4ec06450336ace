package console

import (
	"context"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/console/backend"
)

// routingData is the command page of the routing daemons.
type routingData struct {
	Daemons []string
	Daemon  string
	Command string
	Asked   bool
	Output  string
	Cut     bool
	Refused string
	Token   string
	Ideas   []routingIdea
	Setting *settingData // nil: the user is no administrator
}

type routingIdea struct{ Daemon, Command string }

var routingIdeas = []routingIdea{
	{"ospfd", "show ip ospf neighbor"},
	{"ospfd", "show ip ospf interface"},
	{"ospfd", "show ip ospf database"},
	{"ospfd", "show ip ospf route"},
	{"zebra", "show ip route"},
	{"zebra", "show interface brief"},
	{"bfdd", "show bfd peers"},
}

const maxCommand = 200 // bytes accepted from a link

func (s *Server) routing(v *visit) (page, error) {
	d := routingData{Daemons: backend.Daemons, Daemon: "ospfd", Token: s.token(v.user), Ideas: routingIdeas}
	d.Setting = settingOf(v)
	if q := v.r.URL.Query(); slices.Contains(backend.Daemons, q.Get("daemon")) {
		d.Daemon, d.Command = q.Get("daemon"), api.Truncate(q.Get("command"), maxCommand)
	}
	return page{Title: "Routing daemons", Name: "routing", Data: d, Help: "routing"}, nil
}

// routingSubmit runs a show command. It is a POST, so that a link cannot trigger it.
func (s *Server) routingSubmit(v *visit) (page, error) {
	if err := s.readForm(v); err != nil {
		return page{}, err
	}
	d := routingData{
		Daemons: backend.Daemons, Daemon: v.r.PostForm.Get("daemon"), Command: strings.TrimSpace(v.r.PostForm.Get("command")),
		Asked: true, Token: s.token(v.user), Ideas: routingIdeas, Setting: settingOf(v),
	}
	out, err := limited(s, v, func(ctx context.Context) (backend.Shown, error) {
		return client.Post[backend.Shown](ctx, s.srrd, "console/show", backend.Show{Daemon: d.Daemon, Command: d.Command})
	})
	d.Refused, d.Output, d.Cut = reason(err), string(out.Output), out.Cut
	return page{Title: "Routing daemons", Name: "routing", Data: d, Help: "routing"}, nil
}
