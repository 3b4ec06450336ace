package config

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"srr/internal/agent/kinds"
	"srr/internal/service"
)

const withContainer = head + `services:
  web:
    addresses: [10.71.100.1]
    container: {image: nginx, options: [-e, PASSWORD=hidden1], command: [web, hidden2]}
`

// TestContainerDefaults: other nodes wait for the engine to confirm a stop, and an unresponsive engine is not a
// failure.
func TestContainerDefaults(t *testing.T) {
	inDir(t, withContainer)
	s := mustLoad(t).Services[0]
	if s.Release != service.ReleaseVerified || s.DeadAfter != 0 || s.UnknownTimeout != 0 || s.Check.Kind != CheckPrimitive {
		t.Errorf("by default: %+v", s)
	}
	write(t, "srr.yaml", withContainer+"    release: address\n    check: {unknown-timeout: 1m}\n")
	s = mustLoad(t).Services[0]
	if s.Release != service.ReleaseAddress || s.UnknownTimeout != time.Minute {
		t.Errorf("as written: %+v", s)
	}
}

func TestContainerChangesDiscreetly(t *testing.T) {
	inDir(t, withContainer)
	old := mustLoad(t)
	for _, word := range []string{"hidden1", "hidden2"} {
		write(t, "srr.yaml", strings.Replace(withContainer, word, "hidden3", 1))
		next := mustLoad(t)
		_, blocked := Diff(old, next, Running{Inactive: func(string) bool { return false }})
		if got := lines(blocked) + next.Services[0].Agent.Short(); len(blocked) != 1 || strings.Contains(got, "hidden") {
			t.Errorf("%s changes: %s", word, got)
		}
		if old.Services[0].Digest == next.Services[0].Digest {
			t.Errorf("%s is not in the digest", word)
		}
	}
}

func TestContainerIsRefusedDiscreetly(t *testing.T) {
	noImage := prober(func(context.Context, kinds.Spec) error { return errors.New("no image") })
	for options, want := range map[string]string{
		`[-e, PASSWORD=hidden1]`:       "srr.yaml:",
		`[-e, PASSWORD=hidden1, --rm]`: "cannot have the option --rm",
		`"-e PASSWORD=hidden1"`:        "want a list",
	} {
		inDir(t, strings.Replace(withContainer, "[-e, PASSWORD=hidden1]", options, 1))
		_, err := Load(t.Context(), "srr.yaml", Source{Prober: noImage})
		problems, _ := errors.AsType[Problems](err)
		if len(problems) == 0 || !strings.Contains(err.Error(), want) || strings.Contains(err.Error()+problems[0].Excerpt, "hidden") {
			t.Errorf("%s: %v", options, err)
		}
	}
}

// TestContainerInStrictGroup: the enforcer must be able to kill all members of the group.
func TestContainerInStrictGroup(t *testing.T) {
	inDir(t, withContainer+`    group: shop
  ledger: {group: shop, addresses: [10.71.100.2], exclusion: strict}
groups: {shop: {}}
quorum: {voters: {n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3}}
`)
	c := mustLoad(t)
	if a := c.byName()["web"].Agent; !a.Fenced || a.Resource || a.Cluster != c.Cluster {
		t.Errorf("the agent is told: %#v", a)
	}
}
