package daemon

import (
	"context"
	"strings"
	"testing"

	"srr/internal/api"
)

// TestUnexaminedIsRechecked: a validation that timed out at startup is repeated. Its alarm then names the real error, or
// ends, and the service never waits for it.
func TestUnexaminedIsRechecked(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.1], make: "+d.slow+"}\n")
	if err := d.openConfig(); err != nil {
		t.Fatal(err)
	}
	turn := make(chan struct{}, 1)
	awaitAlarms := func(what string, want func([]api.Alarm) bool) {
		t.Helper()
		Eventually(t, what, func() (done bool) {
			_ = d.inLoop(context.Background(), func() {
				if done = want(d.configAlarms()); !done {
					d.startRechecks(t.Context(), turn)
				}
				if d.awaited()["a"] {
					t.Errorf("the service waits for %s", what)
				}
			})
			return done
		})
	}
	timedOut := func(a api.Alarm) bool { return strings.Contains(a.Text, "could not be examined") }
	awaitAlarms("the timeout", func(a []api.Alarm) bool { return len(a) == 1 && timedOut(a[0]) })
	d.put("slow.mk", "not a rule\n")
	awaitAlarms("the error", func(a []api.Alarm) bool { return len(a) == 1 && !timedOut(a[0]) })
	d.put("slow.mk", "%:\n")
	awaitAlarms("the end of the alarm", func(a []api.Alarm) bool { return len(a) == 0 })
}
