package console

import (
	"context"
	"strings"

	"srr/internal/api/client"
	"srr/internal/console/backend"
	"srr/internal/identity"
)

// settingData is the form in which an administrator applies one configuration line to a routing daemon.
type settingData struct {
	Places []string
	backend.Setting
	Done    bool
	Refused string
}

// settingOf returns the empty form; nil unless the user is an administrator.
func settingOf(v *visit) *settingData {
	if v.user.Role < identity.Administrator {
		return nil
	}
	return &settingData{Places: backend.Places(), Setting: backend.Setting{Daemon: "ospfd"}}
}

// routingSet applies a line to a daemon's running configuration. No file changes.
func (s *Server) routingSet(v *visit) (page, error) {
	if err := s.readForm(v); err != nil {
		return page{}, err
	}
	f := v.r.PostForm
	set := settingOf(v)
	set.Setting = backend.Setting{Daemon: f.Get("daemon"), Place: f.Get("place"), Line: strings.TrimSpace(f.Get("line"))}
	_, err := limited(s, v, func(ctx context.Context) (struct{}, error) {
		return client.Post[struct{}](ctx, s.srrd, "console/set", set.Setting)
	})
	set.Done, set.Refused = err == nil, reason(err)
	d := routingData{Daemons: backend.Daemons, Daemon: "ospfd", Token: s.token(v.user), Ideas: routingIdeas, Setting: set}
	return page{Title: "Routing daemons", Name: "routing", Data: d, Help: "routing"}, nil
}
