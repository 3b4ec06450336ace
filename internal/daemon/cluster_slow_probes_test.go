package daemon_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/platform/platformtest"
)

// TestRestartBesideSlowProbes: srrd crashes on a host whose probes take longer than an address or a lease lasts.
func TestRestartBesideSlowProbes(t *testing.T) {
	const group = `  web: {group: shop, run: [/bin/true], addresses: [198.51.100.1], exclusion: strict}
  report: {group: shop, critical: true, run: [/bin/true]}
groups: {shop: {preference: %d}}
`
	for name, test := range map[string]struct {
		others  int
		probe   time.Duration
		command string
	}{
		"many services":    {others: 100, probe: 2800 * time.Millisecond},
		"a stopped member": {probe: 15 * time.Second, command: "stop report --member"},
	} {
		runVirtual(t, name, func(t *testing.T) {
			c := newCluster(t, 3, fmt.Sprintf(group, 100))
			holder := c.members[0]
			holder.services = fmt.Sprintf(group, 200)
			for i := range test.others {
				holder.services = fmt.Sprintf("  s%d: {run: [/bin/true]}\n", i) + holder.services
			}
			c.start()
			c.awaitHolder(webAddr, holder)
			time.Sleep(10 * time.Second)
			if test.command != "" {
				if out, code := holder.Srrctl(strings.Fields(test.command)...); code != 0 {
					t.Fatalf("srrctl %s exits with %d, want 0: %s", test.command, code, out)
				}
				time.Sleep(5 * time.Second)
			}

			defer c.forbidInterruption(holder)()
			c.World.Observe(func(e platformtest.Event) {
				if e.Kind == platformtest.Started && t.Context().Err() == nil {
					t.Errorf("%s, want no start", e)
				}
			})
			holder.Host.SetProbeTime(test.probe)
			holder.Kill()
			time.Sleep(1500 * time.Millisecond)
			holder.start()
			time.Sleep(30 * time.Second)
			if !holder.Host.Runs("web") {
				t.Error("web has stopped, want it to be adopted")
			}
		})
	}
}
