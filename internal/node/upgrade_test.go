package node_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// TestLotAfterUpgrade: claims of a version that drew no lots are lower than all lots. Two nodes
// draw theirs when a third one starts the unit, and that one dies before they have heard each
// other: only one of them may start it.
func TestLotAfterUpgrade(t *testing.T) {
	for after := range 8 {
		var out strings.Builder
		w := newWorld(&out)
		w.command("hosts n1 n2 n3")
		w.command("service disk resource")
		for name, claim := range map[string]uint64{"n1": 5, "n2": 3, "n3": 4} {
			past := node.SavedState{}
			past.Unit(service.Unit{Name: "disk"}, node.Saved{Claim: claim})
			maps.Copy(w.hosts[name].saved, node.Encode(past))
		}
		for _, line := range []string{"boot", "run 1s", "do n1 stop disk", "run 10s", "do n1 run disk"} {
			w.command(line)
		}
		for stateOf(w.hosts["n1"], "disk") != service.Started {
			w.run(100 * time.Microsecond)
		}
		w.run(time.Duration(after) * floodDelay / 4)
		w.detect = 0
		w.hosts["n1"].powerOff()
		w.run(5 * time.Second)
		if len(w.bad) > 0 {
			t.Errorf("%v\n%s", w.bad, &out)
		}
	}
}
