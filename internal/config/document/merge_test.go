package document

import "testing"

func TestMerge(t *testing.T) {
	const head = "services:\n  disk:\n    # the web root\n"
	for name, c := range map[string]struct {
		versions map[string]string
		want     string
	}{
		"equal": {map[string]string{"n1": "    unit: a.service\n", "n2": "    unit: a.service\n", "n3": "    unit: 'a.service'\n"}, "    unit: a.service\n"},
		"not everywhere": {
			map[string]string{"n1": "    unit: a.service\n    preference: 200\n", "n3": "    unit: a.service\n"},
			"    unit: a.service\n    per-node: {n1: {preference: 200}}\n    nodes: [n1, n3]\n",
		},
		"devices": {
			map[string]string{"n1": "    mirror: {device: /dev/a, mount: /srv}\n", "n2": "    mirror: {device: /dev/b, mount: /srv}\n", "n3": "    mirror: {device: /dev/a, mount: /srv}\n"},
			"    mirror: {device: /dev/a, mount: /srv}\n    per-node: {n2: {mirror: {device: \"/dev/b\"}}}\n    nodes: [n1, n2, n3]\n",
		},
	} {
		for node, text := range c.versions {
			c.versions[node] = head + text
		}
		if got, err := Merge(c.versions, []string{"n1", "n2", "n3"}); err != nil || got != head+c.want {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
	}
}
