package node_test

import (
	"strings"
	"testing"
	"time"

	"srr/internal/service"
)

// play gives a new world the commands of a scenario, with semicolons between them.
func play(commands string) (*world, *strings.Builder) {
	var out strings.Builder
	w := newWorld(&out)
	w.inOrder = true
	for line := range strings.SplitSeq(commands, ";") {
		line = strings.TrimSpace(line)
		if line != "" {
			w.command(line)
		}
	}
	return w, &out
}

// No router has n2's route, so n1 must keep serving, whatever else happens to the move.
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
			w, out := play("hosts n1 n2 n3; service web " + c.service + "; boot; run 10s; unrouted n2 yes; " + c.then + "; run 20s; state")
			if n1 := w.hosts["n1"]; stateOf(n1, "web") != service.Started || !n1.routes["web"].Announced {
				t.Errorf("the only node with a route has stopped:\n%s", out)
			}
		})
	}
}

// In these tests n1 is drained, and n2 finds out that its route will never arrive. n3 is healthy.
const (
	threeForWeb = "hosts n1 n2 n3; service web overlap pref=n1:200,n2:150; boot; run 10s; "
	n2Unrouted  = "unrouted n2 yes; do n1 drain; run 5s; ready n2 no; unreached n2 web; "
)

func TestThirdNodeReplacesAnUnroutedOne(t *testing.T) {
	for _, then := range []string{"power-off n1", "do n1 move web n3"} {
		t.Run(then, func(t *testing.T) {
			w, out := play(threeForWeb + n2Unrouted + "run 5s; " + then + "; run 600s; state")
			if stateOf(w.hosts["n3"], "web") != service.Started {
				t.Errorf("after ten minutes:\n%s", out)
			}
		})
	}
}

func TestHolderOutlastsTheStartOfAThirdNode(t *testing.T) {
	for _, start := range []string{"slow", "hang"} {
		t.Run(start, func(t *testing.T) {
			w, out := play(threeForWeb + "behave n3 web start " + start + "; " + n2Unrouted)
			const step = 100 * time.Millisecond
			for range 2 * time.Minute / step {
				w.run(step)
				if !w.hosts["n1"].routes["web"].Announced && !w.hosts["n3"].routes["web"].Announced {
					t.Fatalf("no node has a route:\n%s", out)
				}
			}
		})
	}
}

// While n2 starts something it does not tell the others that it can start nothing more.
func TestUnroutedServiceLeavesWhileAnotherStarts(t *testing.T) {
	w, out := play("hosts n1 n2 n3; service web pref=n1:200,n2:150; service db pref=n1:200,n2:150; boot; run 10s; " +
		"behave n2 db start hang; unrouted n2 yes; power-off n1; run 3s; ready n2 no; unreached n2 web; run 10s; state")
	if stateOf(w.hosts["n3"], "web") != service.Started {
		t.Errorf("not on n3 after ten seconds:\n%s", out)
	}
}

// With equal preferences only the move brings the service to n2 once that can announce again.
func TestMoveOutlastsARestartOfTheHolder(t *testing.T) {
	for _, away := range []string{"100ms", "1s"} {
		t.Run(away, func(t *testing.T) {
			w, out := play("hosts n1 n2; service web overlap; boot; run 10s; do n1 move web n1; run 10s; " +
				"unrouted n2 yes; do n1 move web n2; run 1s; kill-srrd n1; run " + away + "; start-srrd n1; run 5s; " +
				"ready n2 no; unreached n2 web; run 10s; state; unrouted n2 no; ready n2 yes; unreached n2; run 20s; state")
			if stateOf(w.hosts["n2"], "web") != service.Started || stateOf(w.hosts["n1"], "web") != service.Stopped {
				t.Errorf("the move is forgotten:\n%s", out)
			}
		})
	}
}

// A holder that hands over must not undercut the metric of its successor, whose route may arrive before its record.
func TestHandoverHasNoNewestClaim(t *testing.T) {
	w, out := play("hosts n1 n2; service web overlap pref=n1:200; boot; run 10s")
	n1, n2 := w.hosts["n1"].core, w.hosts["n2"].core
	if !n1.NewestClaim("web") {
		t.Fatalf("the only holder does not have the newest claim:\n%s", out)
	}
	for _, line := range []string{"behave n2 web start slow", "do n1 move web n2", "run 1s"} {
		w.command(line)
	}
	if n1.NewestClaim("web") || n2.NewestClaim("web") {
		t.Errorf("newest claim: holder %v, successor %v\n%s", n1.NewestClaim("web"), n2.NewestClaim("web"), out)
	}
}
