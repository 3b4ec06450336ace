package node_test

import (
	"strings"
	"testing"

	"srr/internal/service"
)

// No router has what n2 announces, so n1 has to serve on, whatever else happens to the move.
func TestHolderOutlastsAMissingRoute(t *testing.T) {
	const moved = "do n1 move web n2; run 5s; "
	for _, c := range []struct{ name, service, then string }{
		{"nothing happens", "overlap pref=n1:200", moved},
		{"the holder's srrd restarts", "overlap pref=n1:200", moved + "kill-srrd n1; start-srrd n1"},
		{"the next node's srrd restarts", "overlap pref=n1:200", moved + "kill-srrd n2; run 1s; start-srrd n2"},
		{"the next node's ospfd restarts", "overlap keep=20s pref=n1:200", moved + "kill-ospfd n2 3s"},
		{"the holder's ospfd restarts", "overlap keep=20s pref=n1:200", moved + "ready n2 no; unreached n2 web; kill-ospfd n1 3s"},
		{"the next node notices as the drain ends", "overlap=30s pref=n1:200", moved + "idle n1; ready n2 no"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out strings.Builder
			w := newWorld(&out)
			w.inOrder = true
			do := func(lines string) {
				for line := range strings.SplitSeq(lines, ";") {
					if line = strings.TrimSpace(line); line != "" {
						w.command(line)
					}
				}
			}
			do("hosts n1 n2 n3; service web " + c.service + "; boot; run 10s")
			out.Reset()
			do("unrouted n2 yes; " + c.then + "; run 20s; state")
			if n1 := w.hosts["n1"]; stateOf(n1, "web") != service.Started || !n1.routes["web"].Announced {
				t.Errorf("the only node with a route has stopped:\n%s", &out)
			}
		})
	}
}

// n2 knows that it cannot announce, and its route has never arrived. n3 is healthy.
func TestThirdNodeReplacesAnUnroutedOne(t *testing.T) {
	for _, then := range []string{"power-off n1", "do n1 move web n3"} {
		t.Run(then, func(t *testing.T) {
			var out strings.Builder
			w := newWorld(&out)
			w.inOrder = true
			for _, line := range []string{
				"hosts n1 n2 n3", "service web overlap pref=n1:200,n2:150", "boot", "run 10s",
				"unrouted n2 yes", "do n1 drain", "run 5s", "ready n2 no", "unreached n2 web", "run 5s", then, "run 600s",
			} {
				w.command(line)
			}
			out.Reset()
			if w.state(); stateOf(w.hosts["n3"], "web") != service.Started {
				t.Errorf("after ten minutes, %s", &out)
			}
		})
	}
}
