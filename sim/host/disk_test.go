package host

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"
)

// TestDamagedLine: the undamaged lines of a file stay valid, and a file that has just been rewritten is one line.
func TestDamagedLine(t *testing.T) {
	var d disk
	write := func(names ...string) {
		line := map[string]json.RawMessage{}
		for _, name := range names {
			line[name] = json.RawMessage("{}")
		}
		d.add(line)
	}
	is := func(want ...string) {
		t.Helper()
		if got := slices.Sorted(maps.Keys(d.values)); !slices.Equal(got, want) {
			t.Errorf("a reader finds %q, want %q", got, want)
		}
	}
	d.values = map[string]json.RawMessage{}
	write("a")
	write("a", "b")
	write("c")
	d.damage(1)
	is("a", "c")
	d.damage(0)
	is("c")
	write("d")
	d.damage(0)
	is("d")
	for range rewriteAfter {
		write("e")
	}
	is("d", "e")
	d.damage(0)
	is()
}
