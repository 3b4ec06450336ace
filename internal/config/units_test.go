package config

import (
	"strings"
	"testing"

	"srr/internal/agent/kinds"
	"srr/internal/service"
)

func unitServices() []Service {
	with := func(name, unit string, dependsOn ...string) Service {
		return Service{Spec: service.Spec{Name: name, DependsOn: dependsOn}, Agent: kinds.Spec{Keys: kinds.Keys{Unit: unit}}}
	}
	return []Service{
		with("db", "db.service"),
		with("migrate", "", "db"),
		with("web", "web.service", "migrate"),
		with("mail", "mail.service"),
		with("lists", "mail.service"),
		with("script", ""),
	}
}

func TestForeignUnits(t *testing.T) {
	units := indexUnits(unitServices())
	for name, c := range map[string]struct{ of, unit, want string }{
		"its own":                 {"web", "web.service", ""},
		"an indirect dependency":  {"web", "db.service", ""},
		"a dependent":             {"db", "web.service", "web"},
		"an unrelated service":    {"web", "mail.service", "mail"},
		"one that it shares":      {"lists", "mail.service", ""},
		"one that no service has": {"web", "network.target", ""},
	} {
		if got := units.foreignTo(units.byName[c.of])(c.unit); got != c.want {
			t.Errorf("%s: for %s, %s belongs to %q, want %q", name, c.of, c.unit, got, c.want)
		}
	}
}

// TestSharedUnitWarnsOnce: the warning is at the later service, and names the earlier one.
func TestSharedUnitWarnsOnce(t *testing.T) {
	units := indexUnits(unitServices())
	for name, s := range units.byName {
		err := units.shared(s)
		if warns := err != nil; warns != (name == "lists") {
			t.Errorf("%s: %v, want a warning only for lists", name, err)
		}
		if err != nil && !strings.HasPrefix(err.Error(), "mail has the same unit") {
			t.Errorf("%s: %v, want it to name mail", name, err)
		}
	}
}
