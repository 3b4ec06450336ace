package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/status"
	"srr/sim/host"
	"srr/sim/script"
)

// TestMoveEndsInACluster follows "move web n2" by the snapshots of a third node of a simulated cluster.
func TestMoveEndsInACluster(t *testing.T) {
	const (
		web      = "service web pref=n1:200"
		slow     = web + " overlap=5s"
		resource = web + " resource"
		critical = "service db group=g critical pref=n1:200; "
	)
	for name, c := range map[string]struct {
		services string
		before   string // runs before the command
		after    string // runs half a second after the command
		want     string // expected in the error; "": the move succeeds
	}{
		"a service":                   {services: web},
		"equal preferences":           {services: "service web", before: "do n1 move web n1"},
		"overlap":                     {services: web + " overlap=2s"},
		"a resource with a check":     {services: resource + " check"},
		"a group":                     {services: critical + web + " group=g deps=db"},
		"start fails":                 {services: web, before: "behave n2 web start fail", want: "web failed there"},
		"start fails with overlap":    {services: web + " overlap", before: "behave n2 web start fail", want: "web failed there"},
		"a lesser member fails":       {services: critical + web + " group=g", before: "behave n2 web start fail", want: "has moved to n2, but web failed"},
		"the check fails":             {services: web + " check", before: "check n2 web down", want: "web failed there"},
		"that of a resource fails":    {services: resource + " check", before: "check n2 web down", want: "web failed there"},
		"a resource does not stop":    {services: resource, before: "behave n1 web stop unverified", want: "web may still run on n1"},
		"a service does not stop":     {services: web, before: "behave n1 web stop unverified", want: "has moved to n2, but web may still run on n1"},
		"the target is drained":       {services: slow, after: "do n2 drain", want: "n2 is drained"},
		"the target deactivates it":   {services: slow, after: "do n2 deactivate web", want: "not active there"},
		"the target shuts down":       {services: slow, after: "do n2 shutdown", want: "has failed"},
		"the target loses its srrd":   {services: slow, after: "kill n2 srrd never", want: "does not respond"},
		"an operator stops it anyway": {services: slow, after: "do n1 stop web", want: "canceled"},
	} {
		t.Run(name, func(t *testing.T) {
			w := script.New(1, func(*host.Effect) {})
			run := func(commands string, then time.Duration) {
				for line := range strings.SplitSeq(commands, "; ") {
					if line == "" {
						continue
					}
					if err := w.Do(line); err != nil {
						t.Fatalf("%s: %v", line, err)
					}
				}
				if err := w.Run(nil, w.Queue.Now()+then, func() bool { return false }); err != nil {
					t.Fatal(err)
				}
			}
			var view status.View
			var sequence uint64
			see := func() *api.Snapshot {
				h := w.Host("n3")
				s := view.Snapshot(&status.Source{Core: h.Core().Snapshot(), Cluster: "sim", RouterID: h.ID, Name: h.Name, Now: h.Wall(), Boot: h.Now().Boot})
				sequence++
				s.Sequence = sequence
				return &s
			}
			run("timers hello=1s dead=4s bfd=350ms; router r1; host n1 n2 n3; lan lan1 r1 n1 n2 n3; "+c.services+"; boot", 20*time.Second)
			run(c.before, 2*time.Second)
			run("do n3 move web n2", 0)
			m, err := newMoveWait(see(), "web", "n2")
			if err != nil {
				t.Fatal(err)
			}
			// Sample every millisecond while the cluster is busy, then every second for ten minutes.
			step := time.Millisecond
			for k := range 1100 {
				if k == 500 {
					run(c.after, 0)
					step = time.Second
				}
				if over, err := m.observe(see(), w.Queue.Now()); over {
					if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
						t.Errorf("it ends with %v, want %q", err, c.want)
					}
					return
				}
				run("", step)
			}
			t.Error("the wait does not end")
		})
	}
}
