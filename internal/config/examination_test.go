package config

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"srr/internal/agent"
	"srr/internal/agent/kinds"
)

const twoUnits = "services:\n  a: {unit: a.service, group: g}\n  b: {unit: b.service}\n"

// examiner is a host on which a.service pulls in pulled.service.
type examiner struct {
	t        *testing.T
	findings map[string]error // by service

	mu       sync.Mutex
	examined []string
}

func (e *examiner) check(_ context.Context, s kinds.Spec) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.examined = append(e.examined, s.Service)
	if s.Service == "a" && s.ForeignUnit("pulled.service") != "" {
		return &agent.Warning{Why: "it pulls in another service", Advisory: true}
	}
	return e.findings[s.Service]
}

// apply replaces the services, and compares those that are examined.
func (e *examiner) apply(c *Config, services, want string) *Config {
	e.t.Helper()
	e.examined = nil
	next, err := c.WithShared(e.t.Context(), threeServers(mustSplit(e.t, "groups: {g: {}}\n"+services)), nil, prober(e.check))
	if err != nil {
		e.t.Fatal(err)
	}
	slices.Sort(e.examined)
	if got := strings.Join(e.examined, " "); got != want {
		e.t.Errorf("examined %q, want %q, for\n%s", got, want, services)
	}
	return next
}

func TestChangeExaminesOnlyWhatItAffects(t *testing.T) {
	optIn(t, "", nil)
	e := &examiner{t: t}
	c := e.apply(mustLoad(t), twoUnits, "a b")
	e.apply(c, twoUnits+"  c: {unit: c.service}\n", "c")
	e.apply(c, strings.Replace(twoUnits, "b.service", "other.service", 1), "b")
	e.apply(c, twoUnits+"  c: {unit: c.service, group: g, exclusion: strict}\n", "a c")
	e.apply(c, twoUnits+"  c: {unit: pulled.service}\n", "a c")
	next := e.apply(c, twoUnits+"  ab: {unit: b.service}\n", "ab")
	if len(next.Warnings) != 1 {
		t.Errorf("the warnings are %v, want one about the unit of two services", next.Warnings)
	}
}

func TestChangeClearsRepairedWarning(t *testing.T) {
	optIn(t, "", nil)
	e := &examiner{t: t, findings: map[string]error{"b": &agent.Warning{Why: "a socket starts it"}}}
	c := e.apply(mustLoad(t), twoUnits, "a b")
	e.findings = nil
	c = e.apply(c, twoUnits, "b")
	if len(c.Warnings) != 0 {
		t.Errorf("the warnings are %v, want none", c.Warnings)
	}
}

// TestChangeLeavesUnexaminedUnitToItsRecheck: a start of srrd has no time for most of 1,000 units.
func TestChangeLeavesUnexaminedUnitToItsRecheck(t *testing.T) {
	optIn(t, "", nil)
	e := &examiner{t: t, findings: map[string]error{"b": &agent.Unvalidated{Why: "timed out"}}}
	c := e.apply(mustLoad(t), twoUnits, "a b")
	c = e.apply(c, twoUnits, "")
	if len(c.Unvalidated) != 1 {
		t.Fatalf("not validated: %v, want b", c.Unvalidated)
	}
	e.findings = nil
	c.Unvalidated[0].Recheck.Validate(t.Context())
	c = e.apply(c, twoUnits, "")
	if len(c.Unvalidated) != 0 {
		t.Errorf("not validated after the recheck: %v, want nothing", c.Unvalidated)
	}
}

func TestNoServiceIsUnchangedAfterReload(t *testing.T) {
	optIn(t, "", nil)
	e := &examiner{t: t}
	c := e.apply(mustLoad(t), twoUnits, "a b")
	changed := e.apply(c, strings.Replace(twoUnits, "b.service", "other.service", 1), "b")
	if got := changed.UnchangedSince(c); !maps.Equal(got, map[string]bool{"a": true}) {
		t.Errorf("unchanged after a change of b: %v, want a", got)
	}
	if got := e.apply(mustLoad(t), twoUnits, "a b").UnchangedSince(c); len(got) != 0 {
		t.Errorf("unchanged after a reload: %v, want none", got)
	}
}

// TestMissingUnitStaysMissingAfterTimeout: only a unit that is known to be missing keeps its service from being activated.
func TestMissingUnitStaysMissingAfterTimeout(t *testing.T) {
	optIn(t, "", nil)
	missing := &agent.Absent{Why: "no such unit"}
	e := &examiner{t: t, findings: map[string]error{"b": missing}}
	c := e.apply(mustLoad(t), twoUnits, "a b")
	e.findings["b"] = &agent.Unvalidated{Why: "timed out"}
	e.apply(c, twoUnits, "b") // the validation of a change
	e.findings["b"] = missing
	c = e.apply(c, twoUnits, "b")
	if got := c.Unvalidated.Missing(); len(got) != 1 {
		t.Errorf("missing: %v, want the unit of b", got)
	}
}
