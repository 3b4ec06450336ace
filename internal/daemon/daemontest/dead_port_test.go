package daemontest

import (
	"testing"
	"time"
)

// A standby with a dead port takes the virtual IP. When the port returns, it must yield before it attracts the clients.
func TestReturningStandbyAttractsNoClient(t *testing.T) {
	for _, outage := range []time.Duration{7 * time.Second, 12 * time.Second, 12800 * time.Millisecond, 20 * time.Second} {
		runCase(t, outage.String(), func(t *testing.T) {
			p := operate(t, Features{})
			staysOnHolder := func(d time.Duration) {
				for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
					if p.judge.server(p.service("web"), p.clients[0]) != p.servers[0] {
						t.Fatalf("the client has lost n1 at %s, want it to stay there", time.Now().Format(clockFormat))
					}
				}
			}
			staysOnHolder(40 * time.Millisecond) // the repair is then out of step with the probes
			p.play([]string{"dead-port", "n2"})
			staysOnHolder(outage)
			p.play([]string{"repair", "dead-port"})
			staysOnHolder(10 * time.Second)
		})
	}
}
