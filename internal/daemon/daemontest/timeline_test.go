package daemontest

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/status/timeline"
)

// outagesOf returns the entries of that kind in a member's timeline of a service.
func (s *site) outagesOf(m *member, service string) (all []timeline.Entry) {
	for line := range strings.Lines(s.expectOutput(m, "events --timeline -o json --service "+service, 0)) {
		var e timeline.Entry
		s.must(json.Unmarshal([]byte(line), &e))
		if e.Kind == api.EventOutage {
			all = append(all, e)
		}
	}
	return all
}

func (s *site) shutDownInOrder(servers ...*member) {
	for _, m := range servers {
		m.Signal()
		s.must(m.Wait())
	}
}

func TestTimeWithoutServersIsRecorded(t *testing.T) {
	const absence = 10 * time.Minute
	for _, c := range []struct {
		name   string
		end    func(*site)
		excess time.Duration
	}{
		{"shutdown", func(s *site) { s.shutDownInOrder(s.servers...) }, 20 * time.Second},
		{"shutdown at once", func(s *site) {
			s.servers[1].Signal()
			s.shutDownInOrder(s.servers...)
		}, 20 * time.Second},
		{"power loss", func(s *site) {
			for _, m := range s.servers {
				m.Host.PowerOff()
				m.Host.PowerOn()
			}
		}, 80 * time.Second},
	} {
		runCase(t, c.name, func(t *testing.T) {
			s := newSite(t, Features{Shared: true, Preferred: true})
			s.setUp()
			time.Sleep(2 * time.Minute)
			c.end(s)
			time.Sleep(absence)
			for _, m := range s.servers {
				s.must(m.Start())
			}
			time.Sleep(s.SettleTime())
			text := s.expectOutput(s.servers[1], "events", 0, "n1  has started srrd")
			outages := s.outagesOf(s.servers[1], "web")
			if len(outages) != 1 {
				t.Fatalf("want one outage:\n%s", text)
			}
			if want := c.name == "power loss"; outages[0].IsUncertain != want {
				t.Errorf("want the time as an upper bound: %t\n%s", want, text)
			}
			if excess := outages[0].Down["web"] - absence.Seconds(); excess < 0 || excess > c.excess.Seconds() {
				t.Errorf("want an outage of %v, and at most %v more:\n%s", absence, c.excess, text)
			}
		})
	}
}

func TestPatchDayHasNoOutage(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Shared: true, Preferred: true, Voters: WitnessHost})
		s.setUp()
		for _, m := range s.servers {
			s.expectOutput(m, "drain", 0)
			s.shutDownInOrder(m)
			time.Sleep(10 * time.Second)
			status := s.expectOutput(s.otherServer(m), "status", 0, "has shut down")
			if strings.Contains(status, "may run") {
				t.Errorf("want no doubt about a server that has shut down:\n%s", status)
			}
			s.must(m.Start())
			time.Sleep(s.SettleTime())
			s.expectOutput(m, "undrain", 0)
			time.Sleep(time.Minute)
		}
		text := s.expectOutput(s.servers[0], "events", 0, "n1  has shut down", "n2  has shut down")
		if strings.Contains(text, "outage") || strings.Contains(text, "failover") {
			t.Errorf("want only moves:\n%s", text)
		}
	})
}

func TestOnlyStopExcusesALastingInterruption(t *testing.T) {
	for command, wantDown := range map[string]bool{"drain --stop --yes": false, "shutdown --stop --yes": false, "signal": true} {
		runCase(t, command, func(t *testing.T) {
			s := newSite(t, Features{Shared: true, Preferred: true})
			s.setUp()
			n1, n2 := s.servers[0], s.servers[1]
			s.expectOutput(n2, "deactivate web", 0)
			time.Sleep(s.SettleTime())
			if command == "signal" {
				s.shutDownInOrder(n1)
			} else {
				s.expectOutput(n1, command, 0)
			}
			time.Sleep(5 * time.Minute)
			status := s.expectOutput(n2, "status --exit-code", exitDegraded)
			for _, text := range []string{"web is down", "critical"} {
				if strings.Contains(status, text) != wantDown {
					t.Errorf("want %q in status: %t\n%s", text, wantDown, status)
				}
			}
		})
	}
}

func TestRestartedStandbyPresumesNoOutageOfADetachedHolder(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newSite(t, Features{Shared: true, Preferred: true})
		s.setUp()
		for _, m := range s.servers {
			s.must(m.Daemon().Detach(t.Context()))
			s.must(m.Wait())
		}
		s.must(s.servers[1].Start())
		time.Sleep(20 * time.Second)
		if status := s.expectOutput(s.servers[1], "status", 0, "not known"); strings.Contains(status, "critical") {
			t.Errorf("want no critical problem:\n%s", status)
		}
	})
}
