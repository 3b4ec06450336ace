package services

import (
	"maps"
	"slices"
	"testing"

	"srr/internal/agent/systemd"
)

func TestBarredUnits(t *testing.T) {
	service := func(name string, strict bool, units ...string) *unitService {
		return &unitService{name: name, unit: units[0], strict: strict, parts: systemd.Parts{Unit: units[0], All: units}}
	}
	for name, c := range map[string]struct {
		services []*unitService
		barred   []string // services
		want     []string // units
	}{
		"parts": {
			[]*unitService{service("db", true, "db.service", "db@a.service", "sda.device")},
			[]string{"db"},
			[]string{"db.service", "db@a.service"},
		},
		"a part that another service names": {
			[]*unitService{service("db", true, "db.service", "app.service"), service("app", false, "app.service")},
			[]string{"db"},
			[]string{"db.service"},
		},
		"a part of a service that is not strict": {
			[]*unitService{service("db", true, "db.service"), service("all", false, "all.target", "db.service")},
			[]string{"db"},
			[]string{"db.service"},
		},
		"a unit shared with a service that is not strict": {
			[]*unitService{service("a", true, "web.service"), service("b", false, "web.service")},
			[]string{"a"},
			nil,
		},
		"a unit shared with a service that has its lease": {
			[]*unitService{service("a", true, "web.service"), service("b", true, "web.service")},
			[]string{"a"},
			nil,
		},
	} {
		barred := map[string]bool{}
		for _, s := range c.barred {
			barred[s] = true
		}
		if got := slices.Sorted(maps.Keys(ownersOf(c.services).barred(barred))); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v are barred, want %v", name, got, c.want)
		}
	}
}
