package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/agent/kinds"
	"srr/internal/base/routerid"
)

const sharedHead = "cluster: shop\nshared: true\npeers: {n1: 127.0.0.1, seed: 127.0.0.9}\n"

func member(n byte) Member {
	a := netip.AddrFrom4([4]byte{127, 0, 0, n})
	return Member{Name: fmt.Sprint("n", n), Peer: netip.AddrPortFrom(a, PeersPort), Vote: netip.AddrPortFrom(a, VotesPort)}
}

func threeServers(docs map[string]string) *Shared {
	return &Shared{Revision: "r", Documents: docs, Members: []Member{member(1), member(2), member(3)}, Voters: []string{"n1", "n2", "n3"}}
}

// optIn writes the main file of n1 and, unless s is nil, its applied.json. It returns paths.pki.
func optIn(t *testing.T, more string, s *Shared) string {
	t.Helper()
	freshDir(t)
	pki, _ := filepath.Abs("pki")
	write(t, "srr.yaml", sharedHead+"node: {name: n1}\npaths: {pki: "+pki+"}\n"+more)
	if s != nil {
		if err := WriteShared(pki, s); err != nil {
			t.Fatal(err)
		}
	}
	return pki
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestSharedReplacesSeeds(t *testing.T) {
	s := threeServers(mustSplit(t, "services: {disk: {nodes: [n1], mirror: {device: /dev/a, mount: /a}}}\njoin: {alone-after: 5s}"))
	s.Members, s.Voters = append(s.Members, Member{Name: "w", Witness: true, Vote: member(4).Vote}), []string{"n2", "n3", "w"}
	pki := optIn(t, "quorum: {lease: 20s}\n", nil)
	stamp := Stamp("srr.yaml")
	if c := mustLoad(t); !c.OptedIn || c.Shared != nil || c.Votes() || len(c.Peers) != 2 {
		t.Errorf("before the first revision: %+v", c)
	}
	if err := WriteShared(pki, s); err != nil || Stamp("srr.yaml") != stamp {
		t.Errorf("the stamp changed, or %v", err)
	}
	c := mustLoad(t)
	mirror, _ := c.MirrorAddress("n1")
	got := fmt.Sprintln(formatPeers(c.Peers), "|", formatVoters(c.Quorum.Members()), c.Quorum.Lease, c.Votes(), mirror, c.Join.AloneAfter, c.Services[0].Document, c.Services[0].Where)
	if want := "n1 127.0.0.1:8446, n2 127.0.0.2:8446, n3 127.0.0.3:8446 | n2 127.0.0.2:8444, n3 127.0.0.3:8444, w 127.0.0.4:8444 " +
		"20s true 127.0.0.1:8445 5s service/disk shared service/disk:2:3\n"; got != want {
		t.Error(got)
	}

	write(t, "srr.yaml", "cluster: shop\npeers: {n1: 127.0.0.1}\nnode: {name: n1}\npaths: {pki: "+pki+"}\n")
	out := mustLoad(t)
	if out.Shared != nil || len(out.Services) > 0 {
		t.Error("a node that has not opted in uses the shared configuration")
	}
	_, err := out.WithShared(t.Context(), s, nil, nil)
	wantError(t, err, "does not accept a shared configuration")
	if next, err := c.WithShared(t.Context(), threeServers(nil), nil, nil); err != nil || !next.OptedIn || len(next.Services) > 0 {
		t.Errorf("WithShared read the disk: %v", err)
	}
}

func TestFormerMemberStarts(t *testing.T) {
	successor := member(1)
	successor.Name = "n4"
	optIn(t, "", &Shared{Members: []Member{member(2), member(3), successor}, Voters: []string{"n2", "n3", "n4"}})
	if c := mustLoad(t); formatPeers(c.Peers) != "n1 127.0.0.1:8446, n2 127.0.0.2:8446, n3 127.0.0.3:8446" || c.Votes() {
		t.Error(c.Peers, c.Votes())
	}
}

func TestSharedKeyRequirements(t *testing.T) {
	for text, want := range map[string]string{
		head + "shared: true\n":         "srr.yaml:4:9: a shared configuration is replicated between peers",
		head + "quorum: {lease: 20s}\n": `"voters" is missing`,
		sharedHead + "node: {name: n1}\nquorum: {lease: 20s}\nservices: {a: {unit: a.service, exclusion: strict}}": "needs voters",
	} {
		inDir(t, text)
		_, err := Load(t.Context(), "srr.yaml", Source{})
		wantError(t, err, want)
	}
}

func TestDamagedAppliedFile(t *testing.T) {
	pki := optIn(t, "", threeServers(mustSplit(t, "services: {a: {unit: a.service}}")))
	if st, err := os.Stat(SharedPath(pki)); err != nil || st.Mode() != 0o600 {
		t.Error(st, err)
	}
	write(t, SharedPath(pki), `{"format": 1, "docu`)
	c := mustLoad(t)
	if len(c.Services) != 1 {
		t.Error("the copy is not used")
	}
	wantError(t, c.Warnings, "its copy is used instead")
	write(t, SharedPath(pki)+".copy", "{}")
	_, err := Load(t.Context(), "srr.yaml", Source{AtStart: true})
	wantError(t, err, "applied.json: is damaged")
	write(t, SharedPath(pki), `{"format": 2}`)
	_, err = ReadShared(pki)
	wantError(t, err, "upgrade srrd")
}

func TestLocalDefinitionsWin(t *testing.T) {
	optIn(t, "join: {alone-after: 7s}\ngroups: {g: {preference: 7}}\nservices: {a: {group: g, unit: local.service}}\n", threeServers(mustSplit(t,
		"join: {alone-after: 5s}\naccess: {viewers: ['email:a@b.c']}\ngroups: {g: {}}\nservices: {a: {mirror: {device: /dev/a}}}")))
	c := mustLoad(t)
	if s := c.Services[0]; s.Agent.Unit != "local.service" || s.Document != "" || s.Preference != 7 || c.Join.AloneAfter != 7*time.Second || len(c.Access) != 1 {
		t.Errorf("%+v", c)
	}
	if got := fmt.Sprint(c.Shadowed); got != "map[group/g:srr.yaml:7:10 service/a:srr.yaml:8:12 settings:srr.yaml:6:1]" {
		t.Error(got)
	}
	if len(c.Warnings) != 1 || c.Warnings[0].Document != "service/a" {
		t.Errorf("want a warning that the unused mirror lacks nodes, got %v", c.Warnings)
	}
}

func TestProblemsInDocuments(t *testing.T) {
	optIn(t, "", nil)
	docs, origins, err := Split("in.yaml", "access: {}\ngroups: {a: {}, b: {priority: x}}\nservices:\n  ok: {unit: a.service}\n\n  web:\n    unit: b.service\n    colour: red\njoin:\n  when-cut-off: x\n")
	if err != nil {
		t.Fatal(err)
	}
	for want, origins := range map[string]map[string]Position{
		"group/b shared group/b:2:17, service/web shared service/web:4:5, settings shared settings:3:17": nil,
		"group/b in.yaml:2:31, service/web in.yaml:8:5, settings in.yaml:10:17":                          origins,
	} {
		_, err := mustLoad(t).WithShared(t.Context(), threeServers(docs), origins, nil)
		problems, _ := errors.AsType[Problems](err)
		var got []string
		for _, p := range problems {
			got = append(got, p.Document+" "+p.Position.String())
		}
		if list(got) != want {
			t.Fatalf("got %s, want %s", list(got), want)
		}
		wantError(t, err, fmt.Sprintf("%d |     colour: red", problems[1].Line))
	}
	_, err = mustLoad(t).WithShared(t.Context(), threeServers(map[string]string{"service/other": docs["service/ok"]}), nil, nil)
	wantError(t, err, "the document service/other must not define service/ok")
}

func TestHostChecksOnlyForOwnServices(t *testing.T) {
	optIn(t, "", nil)
	s := threeServers(mustSplit(t, "services: {here: {exec: /a}, there: {exec: /b, id: old, nodes: [n2, n9]}, nowhere: {exec: /c, nodes: []}}"))
	c, err := mustLoad(t).WithShared(t.Context(), s, nil, prober(func(context.Context, kinds.Spec) error { return fs.ErrNotExist }))
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Services) != 1 || len(c.Unvalidated) != 1 || c.Unvalidated[0].Document != "service/here" || c.ServiceID("there") != "old" {
		t.Error(c.Services, c.Unvalidated)
	}
	if i := slices.IndexFunc(c.Warnings, func(p Problem) bool { return p.Document == "service/there" }); i < 0 || !strings.Contains(c.Warnings[i].Message, "n9 is not a server") {
		t.Error(c.Warnings)
	}
}

func TestJoinFileLoads(t *testing.T) {
	const common = "quorum: {lease: 20s}\nconsole: {listen: '0.0.0.0:9443', edit: true}\n"
	for _, main := range []string{
		"node: {name: n1, heartbeat: 1s}\nrouting: {frr: {protocol: ospf, min-arrival: 0s}}\n",
		"node: {name: n1}\nrouting: {mode: connected, check: [/bin/sh, -c, \"echo 'a, b' | grep a\"]}\n",
		"node: {name: n1, router-id: 10.0.0.1}\nmedium: {opaque-type: 200, api-filter: none}\nrouting: {frr: {protocol: bgp}}\n",
	} {
		inDir(t, sharedHead+common+main)
		c, s, self := mustLoad(t), threeServers(nil), member(4)
		self.Name = "007"
		write(t, "srr.yaml", JoinFile(c, self, routerid.ID(0x0a000004), s))
		next := mustLoad(t)
		if next.Name != "007" || !next.OptedIn || len(next.Peers) != 4 || next.protocol != c.protocol || next.Console.Listen.String() != "127.0.0.4:9443" {
			t.Errorf("%+v", next)
		}
		if next.Medium != c.Medium || !reflect.DeepEqual(next.Routing, c.Routing) || next.Heartbeat != c.Heartbeat || next.Quorum.Lease != c.Quorum.Lease || !next.Console.Edit {
			t.Errorf("%+v", next)
		}
		write(t, "srr.yaml", JoinFile(c, Member{Name: "w", Witness: true, Vote: self.Vote}, 0, s))
		if w := mustLoad(t); !w.Witness() || !w.Votes() || !w.OptedIn || w.Quorum.Lease != c.Quorum.Lease {
			t.Errorf("%+v", w)
		}
	}
}

func BenchmarkWithShared(b *testing.B) {
	c, err := Load(b.Context(), "/none/srr.yaml", Source{Overlay: Overlay{"/none/srr.yaml": []byte(sharedHead + "node: {name: n1}\nrouting: {frr: {protocol: bgp}}\n")}})
	if err != nil {
		b.Fatal(err)
	}
	docs := map[string]string{}
	for i := range 1000 {
		maps.Copy(docs, mustSplit(b, fmt.Sprintf("services:\n  s%d:\n    addresses: [10.1.%d.%d]\n    unit: s%[1]d.service\n"+
			"    check: {tcp: 80, interval: 1s}\n    per-node: {n1: {preference: 200}}\n", i, i/250, i%250+1)))
	}
	for b.Loop() {
		if _, err := c.WithShared(b.Context(), threeServers(docs), nil, nil); err != nil {
			b.Fatal(err)
		}
	}
}
