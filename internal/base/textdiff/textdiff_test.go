package textdiff

import (
	"slices"
	"testing"
)

func TestLines(t *testing.T) {
	for _, c := range []struct {
		before, after string
		want          []Line
	}{
		{"a\n", "a\n", nil},
		{"", "++ b\n", []Line{{Hunk, "@@ -0,0 +1,1 @@"}, {Added, "+++ b"}}},
		{"a\n\nb\n", "a\n\nc", []Line{{Hunk, "@@ -1,3 +1,3 @@"}, {Context, " a"}, {Context, " "}, {Removed, "-b"}, {Added, "+c"}, {Note, `\ No newline at end of file`}}},
	} {
		if got := Lines(c.before, c.after); !slices.Equal(got, c.want) {
			t.Errorf("%q to %q: got %q, want %q", c.before, c.after, got, c.want)
		}
	}
}
