package node_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

func TestPrechecksCountRise(t *testing.T) {
	const given = "hosts n1 n2; checked; service web ranked=addresses rise=3 pref=n1:200; boot; run 20s; check n1 web down; run 10s; "
	flaps := []string{"check n1 web up", "run 4s", "check n1 web down", "run 2s"}
	w, out := play(given)
	before := out.Len()
	for _, c := range slices.Repeat(flaps, 3) {
		w.command(c)
		if stateOf(w.hosts["n2"], "web") != service.Started {
			t.Fatalf("a node whose check flaps has taken the address:\n%s", out.String()[before:])
		}
	}
	for name, then := range map[string]string{
		"three successes":                  "check n1 web up; run 7s",
		"one success, and a broken holder": "check n2 web down; run 3s; check n1 web up; run 2200ms",
	} {
		if w, out := play(given + then); !w.hosts["n1"].routes["web"].Announced {
			t.Errorf("after %s:\n%s", name, out)
		}
	}
}

func TestRequiredCheckIsTriedWithoutAHolder(t *testing.T) {
	for health, starts := range map[string]bool{"up": true, "down": false} {
		_, out := play("hosts n1 n2; checked; service web ranked=addresses required pref=n1:200; boot; run 20s; " +
			"check n2 web " + health + "; power-off n1; run 20s")
		if got := strings.Contains(out.String(), "n2 web: active/starting"); got != starts {
			t.Errorf("its check is %s, and it has started: %v\n%s", health, got, out)
		}
	}
}

// inPrecheck returns a preferred node whose precheck has begun. Checks do not run by themselves.
func inPrecheck(t *testing.T, services string) *host {
	w, out := play("hosts n1 n2; " + services + "; boot n2; run 1s; check n2 web up; run 10s; boot n1; run 1s; check n1 web up; run 20s")
	h := w.hosts["n1"]
	if !h.routes["web"].Owned || stateOf(h, "web") != service.Stopped {
		t.Fatalf("no precheck:\n%s", out)
	}
	return h
}

// The check of one member may ask the address of another, which the holder would answer.
func TestPrecheckOwnsTheAddressesOfTheGroup(t *testing.T) {
	h := inPrecheck(t, "service web ranked=addresses group=g critical pref=n1:200; service other address-only group=g critical pref=n1:200")
	if r := h.routes["other"]; !r.Owned || r.Announced {
		t.Errorf("during the precheck: %+v", r)
	}
	h.step(node.Checked{Service: "web", Health: service.Down, Last: service.Down})
	if h.routes["other"].Owned {
		t.Error("the address is owned after the precheck")
	}
}

// A check that began before the standby owned the address may have been answered by the holder.
func TestPrecheckIgnoresAnEarlierCheck(t *testing.T) {
	h := inPrecheck(t, "service web ranked=both pref=n1:200")
	h.step(node.Checked{Service: "web", Health: service.Up, Last: service.Up, Took: time.Minute})
	if stateOf(h, "web") != service.Stopped {
		t.Error("an earlier check has ended the precheck")
	}
	h.step(node.Checked{Service: "web", Health: service.Up, Last: service.Up})
	if stateOf(h, "web") == service.Stopped {
		t.Error("a fresh check has not ended the precheck")
	}
}

// A thousand services are checked on every node, each second.
func TestUnchangedCheckChangesNoOutput(t *testing.T) {
	w, _ := play("hosts n1 n2; checked; service web ranked; boot; run 20s")
	for _, h := range w.hosts {
		before := h.core.Output().Version
		h.step(node.Checked{Service: "web", Health: service.Up, Last: service.Up})
		if h.core.Output().Version != before {
			t.Errorf("%s has evaluated the service", h.name)
		}
	}
}

// TestNoPrecheckWhileNoMemberMayStart: an operator has stopped the dependency of the address.
func TestNoPrecheckWhileNoMemberMayStart(t *testing.T) {
	w, out := play("hosts n1 n2; checked; service app group=g pref=n1:200; service vip ranked=addresses required group=g deps=app pref=n1:200; " +
		"boot; run 20s; do n1 stop app --member; run 10s")
	for range 5000 {
		w.run(time.Millisecond)
		if _, isChecked := w.hosts["n1"].core.Output().Checks["vip"]; isChecked {
			t.Fatalf("vip is checked at %s, want no precheck:\n%s", w.clock(), out)
		}
	}
}
