package journey

import (
	"strings"
	"testing"

	"srr/lab/ledger"
)

func TestFastTakeoverAppliesToEveryMirror(t *testing.T) {
	for fast, want := range map[bool]int{false: 0, true: len(mirrors)} {
		sections, err := stormSections("../../docs/postgresql.md")
		if err != nil {
			t.Fatal(err)
		}
		if err := (Options{FastTakeover: fast}).setTakeover(sections); err != nil {
			t.Fatal(err)
		}
		got := 0
		for _, section := range sections {
			for _, step := range section.Steps {
				got += strings.Count(step.Text, ", takeover: fast}")
			}
		}
		if got != want {
			t.Errorf("with the option %t, %d mirrors have takeover: fast, want %d", fast, got, want)
		}
	}
}

func TestOnlyAnIsolatedPrimaryMayOverlapItsSuccessor(t *testing.T) {
	runs := ledger.History{{Node: "db1", First: 0, Last: 20}, {Node: "db2", First: 15, Last: 40}}
	for name, c := range map[string]struct {
		cut  isolation
		want int
	}{
		"it stops within its lease":           {isolation{"db1", 10, 25}, 0},
		"it outlasts its lease":               {isolation{"db1", 10, 19}, 1},
		"the successor starts before the cut": {isolation{"db1", 16, 25}, 1},
		"the other node is cut off":           {isolation{"db2", 10, 25}, 1},
	} {
		if got := withoutIsolations(runs, []isolation{c.cut}).Overlaps(); got != c.want {
			t.Errorf("%s: %d overlaps, want %d", name, got, c.want)
		}
	}
}
