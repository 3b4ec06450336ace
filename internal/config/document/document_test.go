package document

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

const block = `services:
  # the disk
  disk:
    nodes:
    - n1 # first
    - 'n2'
    mirror: {device: /dev/sda}
    per-node:
      n2: # slow
        preference: 50
`

const flow = `services: {disk: {nodes: [n1, "n2"], mirror: {device: /dev/sda}, per-node: {n2: {preference: 50}}}} # all` + "\n"

func TestEdits(t *testing.T) {
	const s = "services:\n  "
	remove := func(text, node, _ string) (string, error) { return RemoveNode(text, node) }
	for _, c := range []struct {
		name             string
		edit             func(text, a, b string) (string, error)
		text, a, b, want string
	}{
		{"rename", RenameService, s + "web: # w\n    unit: a # u\n", "web", "www", s + "www: # w\n    unit: a # u\n    id: web\n"},
		{"rename in flow style", RenameService, s + `"web": {unit: a}`, "web", "007", s + `"007": {unit: a, id: web}`},
		{"rename again", RenameService, s + "www: {id: web, unit: a}", "www", "site", s + "site: {id: web, unit: a}"},
		{"rename back", RenameService, s + "www: {id: web, unit: a}", "www", "web", s + "web: {unit: a}"},
		{"rename a dependency", RenameService, s + "app: {depends-on: [webs, web]} # web", "web", "www", s + "app: {depends-on: [webs, www]} # web"},
		{"rename an avoided service", RenameService, s + "app: {avoid: [web]}", "web", "www", s + "app: {avoid: [www]}"},
		{"a group is not a service", RenameService, "groups: {web: }", "web", "www", "groups: {web: }"},
		{"settings are not a service", RenameService, "join: {}", "web", "www", "join: {}"},
		{"rename a group", RenameGroup, "groups:\n  g: # c\n", "g", "h", "groups:\n  h: # c\n"},
		{"rename a member's group", RenameGroup, s + "g:\n    group: g # c\n", "g", "h", s + "g:\n    group: h # c\n"},
		{"copy", CopyNode, block, "n2", "n3", `services:
  # the disk
  disk:
    nodes:
    - n1 # first
    - 'n2'
    - n3
    mirror: {device: /dev/sda}
    per-node:
      n2: # slow
        preference: 50
      n3: # slow
        preference: 50
`},
		{
			"copy in flow style", CopyNode, flow, "n2", "n3",
			`services: {disk: {nodes: [n1, "n2", n3], mirror: {device: /dev/sda}, per-node: {n2: {preference: 50}, n3: {preference: 50}}}} # all` + "\n",
		},
		{"copy to itself", CopyNode, block, "n2", "n2", block},
		{"copy in a group", CopyNode, "groups: {g: {per-node: {a: {priority: 1}}}}", "a", "b", "groups: {g: {per-node: {a: {priority: 1}, b: {priority: 1}}}}"},
		{"device of a listed node", AddReplica, block, "n2", "/dev/a b", block + "        mirror: {device: \"/dev/a b\"}\n"},
		{"default device", AddReplica, s + "d: {nodes: [], mirror: {device: /a}}", "n1", "/a", s + "d: {nodes: [n1], mirror: {device: /a}}"},
		{
			"first replica", AddReplica, s + "d:\n    mirror: {device: /a}\n    per-node:\n", "n1", "/b",
			s + "d:\n    mirror: {device: /a}\n    per-node: {n1: {mirror: {device: /b}}}\n    nodes: [n1]\n",
		},
		{"member of a mirror's group", AddReplica, s + "d: {nodes: [n1]}", "n2", "", s + "d: {nodes: [n1, n2]}"},
		{"remove", remove, block, "n2", "", s + "# the disk\n  disk:\n    nodes:\n    - n1 # first\n    mirror: {device: /dev/sda}\n"},
		{"remove in flow style", remove, flow, "n2", "", "services: {disk: {nodes: [n1], mirror: {device: /dev/sda}}} # all\n"},
		{"remove before a comment", remove, s + "d: {nodes: [n1, # c\n    n2]}", "n1", "", s + "d: {nodes: [ # c\n    n2]}"},
		{"remove a fence device", remove, "fencing:\n- node: n1\n  agent: a\n- {node: n2} # b\njoin: {}\n", "n1", "", "fencing:\n- {node: n2} # b\njoin: {}\n"},
		{"remove a fence device in flow style", remove, "{fencing: [{node: n1}, {agent: n1, node: n2}]}", "n2", "", "{fencing: [{node: n1}]}"},
		{"remove several fence devices", remove, "fencing:\n- {node: n1}\n- {node: n2}\n- {node: n1}\n", "n1", "", "fencing:\n- {node: n2}\n"},
		{"remove the last fence device", remove, "fencing:\n  - node: n1\n    agent: a\n", "n1", "", "fencing: []\n"},
		{"the last node does not leave all nodes", remove, s + "d:\n    nodes:\n      - n1\n    unit: a\n", "n1", "", s + "d:\n    nodes: []\n    unit: a\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := c.edit(c.text, c.a, c.b)
			if diff := cmp.Diff(c.want, got); diff != "" || err != nil {
				t.Errorf("%v\n%s", err, diff)
			}
		})
	}
}

func TestInspect(t *testing.T) {
	disk := Info{Name: "disk", ID: "disk", Nodes: []string{"n1", "n2"}, PerNode: []string{"n2"}, Strict: true, Mirror: true}
	for text, want := range map[string]Info{
		block: disk, flow: disk, "access: {}": {},
		"groups: {g: {per-node: {n1: }}}":                                   {Name: "g", PerNode: []string{"n1"}},
		`{"services":{"a":{"id":"b","group":"g","exclusion":"\x73trict"}}}`: {Name: "a", ID: "b", Group: "g", Strict: true},
		"services:\n  a:\n    exclusion: >-\n      strict\n    nodes: ~\n":  {Name: "a", ID: "a", Strict: true},
		"services:\n  a: {nodes: []} # exclusion: strict\n":                 {Name: "a", ID: "a", Nodes: []string{}},
	} {
		got, err := Inspect(text)
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v\n%s", text, err, diff)
		}
	}
	for _, text := range []string{"services: {a: {}, b: {}}", "services: {a: ", "services: {a: *b}", "- a", "services: {a: {id: \x8a}}"} {
		if _, err := Inspect(text); err == nil {
			t.Errorf("%s: no error", text)
		}
	}
}

// FuzzEdits: no text causes a panic, and renaming keeps everything but the name.
func FuzzEdits(f *testing.F) {
	for _, text := range []string{block, flow, "services:\n  disk:\n    id: |-\n      a\n", "groups: {g}"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = Split(text)
		_, _ = RemoveNode(text, "n2")
		_, _ = CopyNode(text, "n2", "n3")
		_, _ = AddReplica(text, "n3", "/b")
		_, _ = RenameGroup(text, "g", "h")
		want, _ := Inspect(text)
		renamed, err := RenameService(text, "disk", "data")
		if err != nil || want.Name != "disk" || want.ID == "" {
			return
		}
		want.Name = "data"
		if got, _ := Inspect(renamed); !cmp.Equal(want, got) {
			t.Errorf("%q became %q", text, renamed)
		}
	})
}
