package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/sim/host"
	"srr/sim/script"
)

// TestSpread: equal nodes share the services without preferences, including those of a node that dies. Services do not
// move back when it returns.
func TestSpread(t *testing.T) {
	const services = 300
	var text strings.Builder
	text.WriteString("router r1\nhost n1 n2 n3\nlan lan1 r1 n1 n2 n3\n")
	for i := range services {
		fmt.Fprintf(&text, "service web%d\n", i)
	}
	w := script.New(0, func(e *host.Effect) {
		if e.Kind == host.Broken {
			t.Fatal(e)
		}
	})
	run := func(lines string) (where [services]string, on map[string]int) {
		t.Helper()
		steps, err := script.ParseSteps(lines)
		if err != nil {
			t.Fatal(err)
		}
		if err := w.Run(steps, w.Queue.Now()+time.Minute, func() bool { return false }); err != nil {
			t.Fatal(err)
		}
		on = map[string]int{}
		for i := range services {
			for _, h := range w.Hosts {
				if h.Announces(fmt.Sprintf("web%d", i)) {
					where[i] += h.Name
				}
			}
			on[where[i]]++
		}
		return where, on
	}
	nodes := []string{"n1", "n2", "n3"}
	_, on := run(text.String() + "boot")
	for _, name := range nodes {
		if on[name] > 130 {
			t.Errorf("%d run on %s", on[name], name)
		}
	}
	for _, dies := range nodes {
		before := on
		where, now := run("power-off " + dies)
		for _, name := range nodes {
			if took := now[name] - before[name]; name != dies && took < before[dies]/3 {
				t.Errorf("%s takes over %d of the %d services of %s", name, took, before[dies], dies)
			}
		}
		if now[""] > 0 {
			t.Errorf("%d services run nowhere", now[""])
		}
		var after [services]string
		after, on = run("power-on " + dies)
		if after != where {
			t.Errorf("services moved when %s returned", dies)
		}
	}
}
