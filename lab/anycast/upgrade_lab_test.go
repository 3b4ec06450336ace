//go:build lab

package anycast

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"testing"
	"time"

	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/trial"
)

// TestAnycastUpgrade converts a service of the last release to anycast, node by node. The released holder keeps all
// traffic until it is converted, a released standby stays stopped beside the anycast instances, and no probe is lost.
func TestAnycastUpgrade(t *testing.T) {
	t.Parallel() // it mostly waits
	b := newBed(t, "ecmp")
	b.start(b.Released("1593725"), cluster.Preferences{"n1": 200, "n2": 150, "n3": 100, "n4": 100},
		fmt.Sprintf("addresses: [%s]", serviceAddr), "run: [/bin/sleep, infinity]")
	b.Must(b.Settled(b.Ctx), b.WaitOn(b.Ctx, service, "n1"), b.Lab.WaitRoute(b.Ctx, "cl", serviceAddr))
	convert := func(host string) {
		b.restart(host, labtest.Built("srrd"), func() {
			path := b.Lab.Path(host, "srr.yaml")
			text, err := os.ReadFile(path)
			b.Must(err, os.WriteFile(path, append(text, "    anycast: {min: 2}\n"...), 0o600))
		})
	}
	// stays checks the next hops for longer than a released node waits before it takes over or lowers its metric.
	stays := func(want ...string) {
		b.routedTo(want...)
		for end := time.Now().Add(6 * time.Second); time.Now().Before(end); <-time.After(waiting.Interval) {
			b.Must(checkNextHops(b.Lab, want, serviceAddr))
		}
	}
	watch := trial.Trial{ICMP: []netip.Addr{serviceAddr}, Grace: time.Second, Window: time.Second, Fault: func(context.Context) error {
		convert("n4")
		convert("n3")
		stays("n1")
		convert("n1")
		stays(without("n2")...)
		convert("n2")
		b.routedTo(hosts...)
		return nil
	}}
	seen, err := watch.Run(b.Ctx, b.Lab, 5*time.Minute)
	b.Must(err)
	if seen["icmp"].Lost > 0 {
		t.Errorf("%d probes were lost, during %v", seen["icmp"].Lost, seen["icmp"].Gap)
	}
}
