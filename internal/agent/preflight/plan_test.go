package preflight

import (
	"context"
	"fmt"
	"testing"

	"srr/internal/agent"
	"srr/internal/service"
)

// storage is an agent that mounts a directory.
type storage struct {
	agent.Agent
	dir string
}

func (s storage) MountPoint() string  { return s.dir }
func (s storage) Needs() []agent.Need { return []agent.Need{{Path: s.dir}} }

func TestPlanLeavesOutWhatTheGroupMounts(t *testing.T) {
	shop := service.Unit{Name: "shop", Group: true}
	programs := []agent.Need{{Path: "/srv/data/bin/db"}, {Path: "/srv/database"}, {Source: "systemd"}}
	plan := Plan([]Service{
		{Name: "db", Unit: shop, Needs: programs},
		{Name: "disk", Unit: shop, Agent: storage{dir: "/srv/data/"}},
		{Name: "nested", Unit: shop, Agent: storage{dir: "/srv/data/log"}},
		{Name: "raw", Unit: shop, Agent: storage{}},
		{Name: "shop", Unit: service.Unit{Name: "shop"}, Needs: programs},
	})
	for name, want := range map[string]string{
		"db": `["/srv/database" ""]`, "disk": `["/srv/data/"]`, "nested": `[]`, "shop": `["/srv/data/bin/db" "/srv/database" ""]`,
	} {
		var paths []string
		for _, n := range plan[name] {
			paths = append(paths, n.Path)
		}
		if got := fmt.Sprintf("%q", paths); got != want {
			t.Errorf("%s needs %s, want %s", name, got, want)
		}
	}
}

func TestPlanTellsANeedWhatTheGroupMounts(t *testing.T) {
	shop := service.Unit{Name: "shop", Group: true}
	var told agent.Mounts
	need := agent.Need{Except: func(m agent.Mounts) func(context.Context, []string) []error {
		told = m
		return func(context.Context, []string) []error { return nil }
	}}
	plan := Plan([]Service{{Name: "db", Unit: shop, Needs: []agent.Need{need}}, {Name: "disk", Unit: shop, Agent: storage{dir: "/srv/data"}}})
	if plan["db"][0].Validate == nil || !told.Contain("/srv/data/bin/db") {
		t.Errorf("the need was told %q", told)
	}
}
