package sim

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/sim/host"
	"srr/sim/script"
)

var (
	crowdNodes    = flag.Int("crowd-nodes", 41, "how many nodes TestCrowd has; make sim-crowd has 201")
	crowdServices = flag.Int("crowd-services", 400, "how many services they have; make sim-crowd has 10,000")
)

// crowdScript builds LANs of ten nodes around one router. Three nodes on different LANs offer each service.
func crowdScript(nodes, services int) string {
	var text strings.Builder
	text.WriteString("timers hello=1s dead=4s bfd=150ms\nrouter r1\n")
	for first := 0; first < nodes; first += 10 {
		names := ""
		for k := first; k < min(first+10, nodes); k++ {
			names += fmt.Sprintf(" n%d", k+1)
		}
		fmt.Fprintf(&text, "host%s\nlan lan%d r1%s\n", names, first/10+1, names)
	}
	for k := range services {
		fmt.Fprintf(&text, "service web%05d on=n%d,n%d,n%d\n", k, k%nodes+1, (k+10)%nodes+1, (k+20)%nodes+1)
	}
	return text.String() + "boot"
}

// TestCrowd: in a large cluster each service runs once. When a node loses power, its services fail over within a
// second, and no other service moves.
func TestCrowd(t *testing.T) {
	seedtest.Long(t)
	w := script.New(0, func(e *host.Effect) {
		if e.Kind == host.Broken {
			t.Fatal(e)
		}
	})
	run := func(lines string, d time.Duration) (where []string) {
		t.Helper()
		steps, err := script.ParseSteps(lines)
		if err != nil {
			t.Fatal(err)
		}
		if err := w.Run(steps, w.Queue.Now()+d, func() bool { return false }); err != nil {
			t.Fatal(err)
		}
		for k := range *crowdServices {
			var on []string
			name := fmt.Sprintf("web%05d", k)
			for _, h := range w.Hosts {
				if h.Announces(name) {
					on = append(on, h.Name)
				}
			}
			if len(on) != 1 {
				t.Fatalf("at %s %s is announced by %v", w.Queue.Now(), name, on)
			}
			where = append(where, on[0])
		}
		return where
	}
	before := run(crowdScript(*crowdNodes, *crowdServices), time.Minute)
	lost, moved := before[0], 0
	for k, now := range run("power-off "+lost, time.Second) {
		if (now != before[k]) != (before[k] == lost) {
			t.Errorf("service %d ran on %s, and runs on %s after the loss of %s", k, before[k], now, lost)
		}
		if now != before[k] {
			moved++
		}
	}
	t.Logf("%d services of %s have moved; a router has %d LSAs", moved, lost, w.Network().Router("r1").Database().Len())
}
