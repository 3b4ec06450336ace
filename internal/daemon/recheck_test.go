package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/agent/ocf"
	"srr/internal/api"
	"srr/internal/service"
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
				done = want(d.configAlarms())
				if !done {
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

// slowAgent prints its metadata once the file beside it exists.
const slowAgent = `#!/bin/sh
[ "$1" = meta-data ] || exit 7
until [ -e "$0.ready" ]; do sleep 0.1; done
echo '<resource-agent name="Slow"><actions>
<action name="start" timeout="321s"/><action name="stop" timeout="322s"/><action name="monitor" timeout="20s" interval="10s"/>
</actions></resource-agent>'
`

// TestLateMetadata: after a slow boot an OCF agent gets its timeouts without a reload, except those that are configured.
func TestLateMetadata(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.1]}\n")
	usual := ocf.Root
	t.Cleanup(func() { ocf.Root = usual })
	ocf.Root = d.dir
	program := filepath.Join(d.dir, "resource.d/test/Slow")
	if err := errors.Join(os.MkdirAll(filepath.Dir(program), 0o755), os.WriteFile(program, []byte(slowAgent), 0o755)); err != nil {
		t.Fatal(err)
	}
	d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.1], ocf: 'ocf:test:Slow', timeouts: {stop: 7s}}\n")
	if err := d.openConfig(); err != nil || len(d.config.Load().Unvalidated) != 1 {
		t.Fatalf("the validation has not timed out: %v", err)
	}
	d.put("resource.d/test/Slow.ready", "")
	turn := make(chan struct{}, 1)
	Eventually(t, "the end of the alarm", func() (done bool) {
		_ = d.inLoop(context.Background(), func() {
			done = len(d.configAlarms()) == 0
			d.startRechecks(t.Context(), turn)
		})
		return done
	})
	if got := d.config.Load().Service("a").Timeout; got[service.Start] != 321*time.Second || got[service.Stop] != 7*time.Second {
		t.Errorf("start has %v, and stop %v", got[service.Start], got[service.Stop])
	}
}
