package node_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/internal/node"
)

// darkFor plays semicolon-separated commands, and returns how long no router had a route to web. This world announces
// immediately, but the real driver delays a reannouncement by 1.1 s (address.HoldFor), which is included.
func darkFor(w *world, commands string) (dark time.Duration) {
	const step, hold = time.Millisecond, 1100 * time.Millisecond
	heldUntil := map[*host]time.Duration{}
	w.routed = func(h *host, name string, now []netip.Addr, _ node.WantRoute) {
		if name == "web" && len(now) < len(h.announced[name]) {
			heldUntil[h] = w.now() + hold
		}
	}
	for line := range strings.SplitSeq(commands, ";") {
		span, runs := strings.CutPrefix(strings.TrimSpace(line), "run ")
		if !runs {
			w.command(line)
			continue
		}
		for range duration(span) / step {
			w.run(step)
			served := false
			for _, h := range w.hosts {
				served = served || h.routes["web"].Announced && !h.unrouted && w.now() >= heldUntil[h]
			}
			if !served {
				dark += step
			}
		}
	}
	return dark
}

// n2 takes over while n1 has no neighbor for a moment. n1 ranks better and says that it announces,
// so n2 stops: n1 must not withdraw for n2 at the same time.
func TestOneServesAfterAMomentAlone(t *testing.T) {
	for name, given := range map[string]string{
		"preferred":      "service web pref=n1:200; boot; run 10s",
		"a mere address": "service web address-only overlap pref=n1:200; boot; run 10s",
		"a group":        "service web group=shop pref=n1:200; service db group=shop pref=n1:200; boot; run 10s",
		"in maintenance": "service web; boot; run 10s; do n1 move web n1; run 10s; do n1 maintenance on; run 1s",
	} {
		t.Run(name, func(t *testing.T) {
			w, out := play("hosts n1 n2; " + given)
			if dark := darkFor(w, "isolate n1; run 100ms; heal; run 10s"); dark > 0 {
				t.Errorf("dark for %s:\n%s", dark, out)
			}
		})
	}
}

// The successor of a move that overlaps has started, but has not taken over.
func TestMoveOutlastsAMomentAlone(t *testing.T) {
	for name, given := range map[string]string{
		"connections drain":        "service web overlap=30s pref=n1:200; boot; run 10s",
		"the new route is missing": "service web overlap pref=n1:200; boot; run 10s; unrouted n2 yes",
	} {
		t.Run(name, func(t *testing.T) {
			w, out := play("hosts n1 n2; " + given + "; do n1 move web n2; run 2s")
			dark := darkFor(w, "isolate n1; isolate n2; run 100ms; heal; run 10s")
			if dark > 0 || !w.hosts["n1"].routes["web"].Announced {
				t.Errorf("the holder has stopped; dark for %s:\n%s", dark, out)
			}
		})
	}
}

// The registry may be reached by another way than the routers. n1 loses its partner together with its
// neighbors, which asks for publish; that may end after the one of the node that takes over.
func TestNodeAloneDoesNotPublish(t *testing.T) {
	w, out := play("hosts n1 n2; service web publish pref=n1:200; boot; run 10s; " +
		"behave n1 web publish slow; calls on; isolate n1; run 1m; state")
	if got := w.registry["web"]; got != "n2" {
		t.Errorf("n2 serves, and the registry names %q:\n%s", got, out)
	}
}

// An adopted service stays announced while the join gate is closed, with the same grace period.
func TestAdoptedOutlastsAMomentAlone(t *testing.T) {
	const given = "hosts n1 n2; service web pref=n1:200; boot; run 10s; kill-srrd n1; run 100ms; start-srrd n1; run 500ms"
	w, out := play(given)
	if dark := darkFor(w, "isolate n1; isolate n2; run 100ms; heal; run 10s"); dark > 0 {
		t.Errorf("dark for %s:\n%s", dark, out)
	}
	w, out = play(given + "; isolate n1; run 300ms")
	if w.hosts["n1"].routes["web"].Announced {
		t.Errorf("it is cut off, and announces:\n%s", out)
	}
}
