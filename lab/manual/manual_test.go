package manual

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// page lets a test write ' for a backquote.
func page(text string) string { return strings.ReplaceAll(text, "'", "`") }

func TestParse(t *testing.T) {
	got, err := Parse("p.md", page(`# Title

No steps here.

## One

'x' comes first. On a, b
and c, start it:

'''sh
# no heading

start
'''

'''text
started
'''

## Two

On a, write '/etc/x.yaml':

'''yaml
k: v
'''

On a and b, append to '/etc/x.yaml':

'''yaml
l: w
'''

It takes time. On b, wait until 'show -h 192.0.2.1' prints '[UU]'.

On a, wait until 'show' no longer prints 'resync'.
`))
	want := []Section{
		{"One", []Step{{Place: "p.md:10", Hosts: []string{"a", "b", "c"}, Text: "# no heading\n\nstart\n"}}},
		{"Two", []Step{
			{Place: "p.md:24", Hosts: []string{"a"}, Action: Write, File: "/etc/x.yaml", Text: "k: v\n"},
			{Place: "p.md:30", Hosts: []string{"a", "b"}, Action: Append, File: "/etc/x.yaml", Text: "l: w\n"},
			{Place: "p.md:34", Hosts: []string{"b"}, Action: Wait, Text: "show -h 192.0.2.1", Until: "[UU]"},
			{Place: "p.md:36", Hosts: []string{"a"}, Action: WaitGone, Text: "show", Until: "resync"},
		}},
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

// TestNothingIsSkipped: an instruction that cannot be extracted is an error, not an untested step.
func TestNothingIsSkipped(t *testing.T) {
	for text, place := range map[string]string{
		"Type this:\n\n'''sh\nx\n'''\n":                     "p.md:3",
		"On a:\n\n'''sh\nx\n'''\n\n'''sh\ny\n'''\n":         "p.md:7",
		"On a:\n\n## Next\n\n'''\nx\n'''\n":                 "p.md:5",
		"On a, wait until 'x' prints 'y'. Then carry on.\n": "p.md:1",
	} {
		if _, err := Parse("p.md", page(text)); err == nil || !strings.HasPrefix(err.Error(), place+":") {
			t.Errorf("%q: got %v, want an error at %s", text, err, place)
		}
	}
}
