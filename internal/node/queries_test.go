package node_test

import (
	"slices"
	"strings"
	"testing"

	"srr/internal/base/seedtest"
)

// TestAskingChangesNothing: querying the nodes before and after each step does not change the cluster's behavior.
// That includes the rules after the deciding one, which only Explain evaluates.
func TestAskingChangesNothing(t *testing.T) {
	const spared = " would be stopped without the maintenance" // then none of them decides
	unasked := []string{" does not start here", " waits to be started", " is being stopped", spared}
	objected := func(lines []string) {
		before := ""
		for _, line := range lines {
			outcome, _, _ := strings.Cut(line, ":")
			if outcome == before || strings.HasSuffix(outcome, spared) {
				unasked = slices.DeleteFunc(unasked, func(s string) bool { return strings.HasSuffix(outcome, s) })
			}
			before = outcome
		}
	}
	for seed := range seedtest.Count(int64(60)) {
		overlaps := seed%2 == 1
		_, alone := scheduleOf(seed, func(c *chaos) { c.overlaps = overlaps })
		why, asked := scheduleOf(seed, func(c *chaos) { c.overlaps, c.asked, c.objected = overlaps, true, objected })
		if why != "" {
			t.Fatalf("seed %d: %s", seed, why)
		}
		if alone == asked {
			continue
		}
		a, b := strings.Split(alone, "\n"), strings.Split(asked, "\n")
		for k := range a {
			if k >= len(b) || a[k] != b[k] {
				t.Fatalf("seed %d: nobody asks: %s\nsomebody does: %s", seed, a[k], b[min(k, len(b)-1)])
			}
		}
		t.Fatalf("seed %d: more happens when somebody asks: %s", seed, b[len(a)])
	}
	if len(unasked) > 0 && !testing.Short() {
		t.Errorf("no schedule had an objection that does not decide for %q", unasked)
	}
}
