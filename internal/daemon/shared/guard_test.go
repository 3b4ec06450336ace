package shared

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/config/document"
	"srr/internal/medium"
	"srr/internal/sharedconfig"
	"srr/internal/sharedconfig/history"
)

// services returns the documents of services in flow style: "web: {…}". A name alone removes one.
func services(definitions ...string) map[string]string {
	docs := map[string]string{}
	for _, d := range definitions {
		name, body, _ := strings.Cut(d, ":")
		docs[document.ServicePrefix+name] = ""
		if body != "" {
			docs[document.ServicePrefix+name] = "services:\n  " + d + "\n"
		}
	}
	return docs
}

func leavingN3(x *situation) { x.trust.Steps = []history.Step{{Kind: stepRevoke, Node: "n3"}} }

// n3Has makes n3 absent, with an earlier definition.
func n3Has(definition string) func(*situation) {
	return func(x *situation) {
		off("n3")(x)
		x.mayHave = func(server string) iter.Seq[map[string]string] {
			if server != "n3" {
				return noDocumentsOf(server)
			}
			return slices.Values([]map[string]string{services(definition)})
		}
	}
}

func TestGuardOfEdits(t *testing.T) {
	const device = "mirror: {device: /dev/a, mount: /a}"
	withJob := func(x *situation) { x.docs["service/job"] = services("job: {nodes: [n1]}")["service/job"] }
	neverCreated := func(x *situation) { x.snapshot.Services[0].Mirror.Copies = nil }
	noRecord := func(x *situation) { x.snapshot.Services = nil }
	var many []string
	for i := range medium.MaxInstances {
		many = append(many, fmt.Sprintf("s%d: {}", i))
	}
	type given = []func(*situation)
	for name, c := range map[string]struct {
		given   given
		changes map[string]string
		want    string // the rule that refuses it, or the affected servers
	}{
		"an ordinary edit":           {nil, services("web: {nodes: [n1]}"), ""},
		"a replica less":             {nil, services("disk: {nodes: [n1], " + device + "}"), ""},
		"the last up-to-date one":    {given{ownReplicaStale}, services("disk: {nodes: [n1, n3], " + device + "}"), "last-replica"},
		"the other one is off":       {given{off("n2")}, services("disk: {nodes: [n2, n3], " + device + "}"), "last-replica"},
		"a mirror without nodes":     {nil, services("disk: {nodes: [], " + device + "}"), ""},
		"without a record":           {given{noRecord}, services("disk: {nodes: [n1], " + device + "}"), "last-replica"},
		"a mirror is removed":        {given{noRecord}, services("disk"), "n1 n2"},
		"a rename without the ID":    {nil, services("disk", "data: {nodes: [n1, n2], "+device+"}"), "mirror-id"},
		"another ID":                 {nil, services("disk: {id: other, nodes: [n1, n2], " + device + "}"), "mirror-id"},
		"that, before mirror create": {given{neverCreated}, services("disk: {id: other, nodes: [n1, n2], " + device + "}"), "n1 n2"},
		"a rename with the ID":       {nil, services("disk", "data: {id: disk, nodes: [n1, n2], "+device+"}"), ""},
		"only a node that leaves":    {given{leavingN3}, services("web: {nodes: [n3]}"), "last-node"},
		"no node, deliberately":      {nil, services("web: {nodes: []}"), ""},
		"strict":                     {nil, services("web: {nodes: [n1], exclusion: strict}"), "n2 n3"},
		"strict by its group":        {given{withJob}, services("job: {nodes: [n1], group: g}", "db: {nodes: [n1], group: g, exclusion: strict}"), "n1"},
		"strict in two steps":        {given{withJob, n3Has("job: {}")}, services("job: {nodes: [n1], exclusion: strict}"), "n1 n3"},
		"strict after a removal":     {given{n3Has("job: {}")}, services("job: {nodes: [n1], exclusion: strict}"), "n3"},
		"strict after a rename":      {given{n3Has("work: {id: job}")}, services("job: {exclusion: strict}"), "n3"},
		"strict, and new to all":     {given{n3Has("other: {}")}, services("job: {exclusion: strict}"), ""},
		"too many services":          {nil, services(many...), "size"},
		"too much text":              {nil, services("big: {} # " + strings.Repeat("x", 64<<20)), "size"},
	} {
		x, change := threeVoters(), &sharedconfig.Change{Documents: c.changes}
		for _, prepare := range c.given {
			prepare(x)
		}
		_, err := x.guard(change)
		got := strings.Join(change.Affected, " ")
		if refusal, ok := errors.AsType[*api.Refusal](err); ok {
			got = refusal.Rule
		}
		if got != c.want {
			t.Errorf("%s: got %q (%v), want %q", name, got, err, c.want)
		}
	}
}

func TestOnlyTakingAccessAwayRestricts(t *testing.T) {
	const old = "access: {administrators: [\"cn:a\"], viewers: [\"cn:v\"]}\njoin: {alone-after: 9s}\n"
	for next, want := range map[string]bool{
		"access: {viewers: [\"cn:v\"]}\njoin: {alone-after: 9s}\n":                       true,
		"access: {operators: [\"cn:a\"]}\njoin:\n  alone-after: 9s\n":                    true,
		"join: {alone-after: 9s}\n":                                                      true,
		"access: {administrators: [\"cn:v\"]}\njoin: {alone-after: 9s}\n":                false,
		"access: {viewers: [\"cn:v\", \"cn:w\"]}\njoin: {alone-after: 9s}\n":             false,
		"access: {viewers: [\"cn:v\"]}\n":                                                false,
		"access: {administrators: [\"cn:a\"], viewers: [\"cn:v\"]}\njoin: {}\n# other\n": false,
	} {
		x, change := threeVoters(), &sharedconfig.Change{Documents: map[string]string{document.Settings: next}}
		x.docs[document.Settings] = old
		if _, err := x.guard(change); err != nil || change.Restricts != want {
			t.Errorf("%q: restricts: %t, %v", next, change.Restricts, err)
		}
	}
}

func TestVotersEndWithTheThirdMember(t *testing.T) {
	plain := func(x *situation) { delete(x.docs, "service/disk") }
	reporting := func(state sharedconfig.State) func(*situation) {
		return func(x *situation) { x.reports = []sharedconfig.Status{{Name: "n2", Reachable: true, State: state}} }
	}
	for name, c := range map[string]struct {
		given []func(*situation)
		want  bool
	}{
		"no strict service":      {[]func(*situation){plain}, true},
		"a mirror":               {nil, false},
		"a local strict service": {[]func(*situation){plain, reporting(sharedconfig.State{Format: 1, Level: 1, Strict: true})}, false},
		"an older version":       {[]func(*situation){plain, reporting(sharedconfig.State{Format: 1})}, false},
		"a member is absent":     {[]func(*situation){plain, off("n2")}, false},
		"a spare":                {[]func(*situation){plain, withSpare}, false},
	} {
		x := threeVoters()
		for _, prepare := range append(c.given, off("n3")) {
			prepare(x)
		}
		p, err := x.plan(&api.SharedChange{Do: api.SharedRemoveNode, Node: "n3", Down: []string{"n3"}})
		if err != nil || p.change.Trust.Dissolved != c.want || slices.Contains(p.effects, dissolution) != c.want {
			t.Errorf("%s: %+v, %v", name, p, err)
		}
	}
}

func TestNewMemberAtAFormerAddress(t *testing.T) {
	x := threeVoters()
	p, err := x.plan(&api.SharedChange{Do: api.SharedAddressNode, Addresses: []string{"n2=192.0.2.12"}})
	if err != nil {
		t.Fatal(err)
	}
	x.trust = p.change.Trust
	if n2 := x.trust.Member("n2"); n2.RouterID != serverAt(2).RouterID || n2.Vote.String() != "192.0.2.12:8444" {
		t.Errorf("%+v", n2)
	}
	if got := outcome(x.plan(&api.SharedChange{Do: api.SharedAddNode, New: "n2=192.0.2.12"})); got != "" {
		t.Errorf("node add of the renumbered member: %s", got)
	}
	p, err = x.plan(&api.SharedChange{Do: api.SharedAddNode, New: "n4=192.0.2.2"})
	if err == nil {
		err = p.change.Trust.Check()
	}
	if err != nil {
		t.Error(err)
	}
}
