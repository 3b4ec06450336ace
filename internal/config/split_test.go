package config

import (
	"encoding/binary"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"srr/internal/config/document"
)

const blockFile = `# shop
services:
  # front
  web:   # w
    run:
      - /bin/sh
      - |+
        # kept

  dns: {unit: named.service,
    preference: 7}
    # preference: 8

  # last
  "db":
    unit: pg.service
join: {alone-after: 5s}

groups: {a: {}, # one
  # two
  b: {priority: 1}} # end
# who
access:
  viewers:
  - email:a@b.c
`

const jsonFile = `{"services":{"a":{"unit":"a.service"},"b": {"unit":"b.service"}},
 "join": {"alone-after": "5s"}, "notify": []}`

func mustSplit(t testing.TB, text string) map[string]string {
	t.Helper()
	docs, _, err := Split("in.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	return docs
}

func TestSplitKeepsEntriesAndComments(t *testing.T) {
	want := map[string]string{
		"service/web": "# shop\nservices:\n  # front\n  web:   # w\n    run:\n      - /bin/sh\n      - |+\n        # kept\n\n",
		"service/dns": "services:\n  dns: {unit: named.service,\n    preference: 7}\n    # preference: 8\n",
		"service/db":  "services:\n  # last\n  \"db\":\n    unit: pg.service\n",
		"group/a":     "groups:\n  a: {} # one\n",
		"group/b":     "groups:\n  # two\n  b: {priority: 1} # end\n",
		"settings":    "join: {alone-after: 5s}\n# who\naccess:\n  viewers:\n  - email:a@b.c\n",
	}
	crlf := strings.ReplaceAll(blockFile, "\n", "\r\n")
	wide := []byte("\xff\xfe")
	for _, u := range utf16.Encode([]rune(crlf)) {
		wide = binary.LittleEndian.AppendUint16(wide, u)
	}
	for _, text := range []string{blockFile, crlf, "\ufeff" + blockFile, string(wide), "---\n" + blockFile + "...\n"} {
		if diff := cmp.Diff(want, mustSplit(t, text)); diff != "" {
			t.Errorf("%.12q: %s", text, diff)
		}
	}
	if got := slices.Sorted(maps.Keys(mustSplit(t, jsonFile))); !slices.Equal(got, []string{"service/a", "service/b", "settings"}) {
		t.Error(got)
	}
}

func TestSplitRefusals(t *testing.T) {
	for text, want := range map[string]string{
		"services: {}\npeers: {}\n":     `in.yaml:2:1: a shared configuration has only services, groups, access, notify, fencing and join, not "peers"; remove it, and change the members`,
		"console: {}\n":                 "set it in the srr.yaml of each node",
		"service: {}\n":                 `did you mean "services"?`,
		"services:\n  a: {}\n  a: {}\n": `in.yaml:3:3: duplicate key "a"`,
		"services:\n  ../A: {}\n":       `in.yaml:2:3: "../A" is not a valid name`,
		"services: [a]\n":               "want a mapping",
		"services:\n  a: &x {}\n":       "in.yaml:2:6: this YAML syntax is not supported",
		"services: {\n":                 "not YAML",
	} {
		if _, _, err := Split("in.yaml", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// FuzzSplit: splitting the exported documents gives the same documents.
func FuzzSplit(f *testing.F) {
	example, err := os.ReadFile("../../docs/examples/conf.d/resolver.yaml")
	if err != nil {
		f.Fatal(err)
	}
	for _, text := range []string{
		blockFile, jsonFile, string(example), "", "groups: {settings: , b: {}}\nservices: {settings: {}}\njoin:",
		"  services:\n    a:\n    b: x\n      y\n  groups:\n", "services: {\n  a: {\n    run: [\"}\", '#'],\n  },\n  b: {},\n}\n",
	} {
		mustSplit(f, text)
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		docs, _, err := Split("in.yaml", text)
		if err != nil {
			return
		}
		again := map[string]string{}
		for _, file := range document.Export(docs) {
			maps.Copy(again, mustSplit(t, file))
		}
		if diff := cmp.Diff(docs, again); diff != "" {
			t.Error(diff)
		}
	})
}

// TestLocalDocuments: importing the services of the example changes none of them.
func TestLocalDocuments(t *testing.T) {
	local, err := Load(t.Context(), "../../docs/examples/srr.yaml", Source{})
	if err != nil {
		t.Fatal(err)
	}
	docs, err := local.LocalDocuments()
	if err != nil {
		t.Fatal(err)
	}
	inDir(t, sharedHead+"medium: {}\nnode: {name: n1, router-id: 10.0.0.1}\n")
	c, err := mustLoad(t).WithShared(t.Context(), threeServers(docs), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	live, blocked := Diff(local, c, Running{Inactive: func(string) bool { return false }})
	for _, change := range append(live, blocked...) {
		if change.Service != "" {
			t.Error(change)
		}
	}

	inDir(t, head+"groups: {g: {}, h: {}}\nservices: {a: {group: g, unit: a.service}, b: {group: h, unit: b.service}}\n")
	docs, err = mustLoad(t).LocalDocuments("a")
	if got := slices.Sorted(maps.Keys(docs)); err != nil || !slices.Equal(got, []string{"group/g", "service/a"}) {
		t.Error(got, err)
	}
	if _, err := mustLoad(t).LocalDocuments("c"); err == nil {
		t.Error("no error for an unknown service")
	}
}
