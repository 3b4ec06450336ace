package daemontest

import (
	"testing"
	"time"
)

// TestOverruledProbesDateNoOutage: n2 does not reach n1, while n3 confirms that the service responds.
func TestOverruledProbesDateNoOutage(t *testing.T) {
	for name, restarts := range map[string]bool{"they have succeeded before": false, "they have never succeeded": true} {
		runCase(t, name, func(t *testing.T) {
			p := operate(t, Features{Voters: ThreeServers})
			p.inject([]string{"partial-partition", "n1"})
			if restarts {
				p.inject([]string{"upgrade", "n2"})
			}
			time.Sleep(time.Minute)
			crashedAt := time.Now()
			p.inject([]string{"die", "n1", "web"})
			time.Sleep(10 * time.Second)
			snapshot, err := p.member("n2").API.Snapshot(t.Context())
			p.must(err)
			web, err := snapshot.FindService("web")
			p.must(err)
			x := web.Interruption
			if x == nil {
				t.Fatal("n2 has no interruption, want that of the crash")
			}
			if early := crashedAt.Sub(x.Began); early.Abs() > checkMargin {
				t.Errorf("the outage begins %v before the crash, want at most %v", early, checkMargin)
			}
		})
	}
}
