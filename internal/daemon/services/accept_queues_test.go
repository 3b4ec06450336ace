package services

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/daemon/subsystem"
	"srr/internal/node"
	"srr/internal/routing/connections"
	"srr/internal/service"
)

func TestStuckAcceptQueue(t *testing.T) {
	for name, c := range map[string]struct {
		target  string
		lengths []int // at intervals of 5 s
		alarms  int
	}{
		"a hang":            {"{address}", []int{1, 2, 3, 4, 5}, 1},
		"a hang that ends":  {"{address}", []int{1, 2, 3, 4, 5, 0}, 0},
		"a short pause":     {"{address}", []int{0, 0, 0, 1, 50}, 0},
		"slow progress":     {"{address}", []int{5, 9, 8, 12, 11, 15}, 0},
		"a steady load":     {"{address}", []int{3, 3, 3, 3, 4}, 0},
		"a check elsewhere": {"203.0.113.9", []int{1, 2, 3, 4, 5}, 0},
	} {
		sv, loop := newServices(t, `  web: {unit: web.service, addresses: [10.1.0.1], check: {tcp: "`+c.target+`:80"}}`)
		cfg := loop.Config().Config
		loop.Node = node.New(sv.host.Now(), node.Options{
			Cluster: "c", Name: "n1", RouterID: 1, Services: subsystem.Specs(cfg),
			Saved: map[string]node.Saved{"instance/web": {State: service.Started}},
			Found: map[string]node.Found{"web": {Running: true, Announced: cfg.Services[0].Addresses}},
		})
		for k, length := range c.lengths {
			sv.host.Listeners = func() []connections.Listener {
				return []connections.Listener{{At: netip.MustParseAddrPort("0.0.0.0:80"), Queued: length}}
			}
			sv.queues.checked.Store(true)
			sv.Tick(time.Duration(k) * 5 * time.Second)
		}
		if got := sv.Alarms(); len(got) != c.alarms {
			t.Errorf("%s: the alarms are %v, want %d", name, got, c.alarms)
		}
	}
}
