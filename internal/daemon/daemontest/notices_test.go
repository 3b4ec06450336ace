package daemontest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/notify"
	"srr/internal/platform/platformtest"
)

// pagedSite is a cluster whose notices are collected.
type pagedSite struct {
	*site
	pager  pager
	n1, n2 *member
}

func newPagedSite(t *testing.T, f Features) *pagedSite {
	f.Shared = true
	s := &pagedSite{site: newSite(t, f)}
	s.n1 = s.servers[0]
	s.n2 = s.servers[1]
	for _, m := range s.servers {
		m.pager = &s.pager
	}
	s.setUp()
	s.pager.take()
	return s
}

func (s *pagedSite) apply(definitions string) {
	file := filepath.Join(s.T.TempDir(), "more.yaml")
	s.write(file, definitions)
	s.expectOutput(s.n1, "config apply --yes "+file, 0)
	time.Sleep(s.SettleTime())
	s.pager.take()
}

// expectNotices compares the texts of one event about a subject, since the last call.
func (s *pagedSite) expectNotices(event notify.Event, subject string, want ...string) {
	s.T.Helper()
	var got []string
	for _, p := range s.pager.take() {
		if p.Event == event && p.isAbout(subject) {
			got = append(got, p.Text)
		}
	}
	if !slices.Equal(got, want) {
		s.T.Errorf("%s of %s was sent as %q, want %q", event, subject, got, want)
	}
}

func TestDestinationThatTheSpeakerCannotReach(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newPagedSite(t, Features{})
		received := filepath.Join(t.TempDir(), "received")
		s.apply(fmt.Sprintf(`notify: [{command: [/bin/sh, -c, '[ "$SRR_NODE" != n2 ] && cat >>%s'], on: [failure]}]`, received))
		for _, m := range s.servers {
			s.services[0].setBehavior(m.Host, platformtest.Behavior{Broken: true})
			m.Host.Crash("web")
		}
		time.Sleep(80 * time.Second)
		text, _ := os.ReadFile(received) // it is missing if nothing was received
		if count := strings.Count(string(text), `"event":"failure"`); count != 1 {
			t.Errorf("the destination has got %d failures, want one from n1:\n%s", count, text)
		}
	})
}

func TestOutageLastsUntilACheckPasses(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newPagedSite(t, Features{})
		s.apply("services: {job: {exec: /bin/true, check: {interval: 1s}, timeouts: {start: 20s}, per-node: {n1: {preference: 200}}}}")
		for _, m := range s.servers {
			m.Host.SetBehavior("job", platformtest.Behavior{CheckFails: true, CheckTime: 300 * time.Millisecond})
		}
		time.Sleep(10 * time.Second)
		s.expectNotices(notify.Failure, "job", "not served: its health check fails on n1")
		time.Sleep(3 * time.Minute)
		s.expectNotices(notify.Return, "job")
		for _, m := range s.servers {
			m.Host.SetBehavior("job", platformtest.Behavior{})
		}
		time.Sleep(time.Minute)
		s.expectOutput(s.n1, "show job", 0, "served      yes")
	})
}

func TestTimelineAndNoticeAgreeOnAMove(t *testing.T) {
	const shop = "services: {shop: {addresses: [192.0.2.120/24], per-node: {n1: {preference: 200}}, %s}}"
	commands := func(all ...string) func(*pagedSite) {
		return func(s *pagedSite) {
			for _, c := range all {
				s.expectOutput(s.n1, c, 0)
				time.Sleep(s.SettleTime())
			}
		}
	}
	failOnN1 := func(s *pagedSite) {
		s.n1.Host.SetBehavior("shop", platformtest.Behavior{Unmanaged: true, CheckFails: true})
		time.Sleep(s.SettleTime())
	}
	const check = "check: {command: [/bin/true], standby: true, interval: 1s}"
	const fromN1 = "now runs on n2, previously on n1: "
	for name, c := range map[string]struct {
		keys     string
		play     []func(*pagedSite)
		timeline string
		notices  []string
	}{
		"a fault after stop and run": {
			check,
			[]func(*pagedSite){commands("stop shop", "run shop"), failOnN1},
			"failover  shop  from n1 to n2: its health check fails on n1",
			[]string{fromN1 + "its health check fails on n1"},
		},
		"a weight": {
			"weights: [{command: [/bin/true], weight: -150}]",
			[]func(*pagedSite){failOnN1},
			"failover  shop  from n1 to n2: its weight has fallen on n1",
			[]string{fromN1 + "its weight has fallen on n1"},
		},
		"unmove": {
			check,
			[]func(*pagedSite){commands("move shop n2", "unmove shop")},
			"move      shop  from n2 to n1: returned to the best node by root", nil,
		},
		"the target of a move returns": {
			check,
			[]func(*pagedSite){commands("move shop n2"), func(s *pagedSite) {
				s.expectOutput(s.n2, "drain", 0)
				s.expectOutput(s.n2, "undrain", 0)
				time.Sleep(s.SettleTime())
			}},
			"move      shop  from n1 to n2: n2 ranks higher",
			[]string{fromN1 + "n2 ranks higher"},
		},
		"a failback": {
			check,
			[]func(*pagedSite){commands("drain", "undrain")},
			"move      shop  from n2 to n1: n1 ranks higher",
			[]string{"now runs on n1, previously on n2: n1 ranks higher"},
		},
	} {
		runCase(t, name, func(t *testing.T) {
			s := newPagedSite(t, Features{})
			for _, m := range s.servers {
				m.Host.SetBehavior("shop", platformtest.Behavior{Unmanaged: true})
			}
			s.apply(fmt.Sprintf(shop, c.keys))
			for _, play := range c.play {
				play(s)
			}
			s.expectNotices(notify.Failover, "shop", c.notices...)
			s.expectOutput(s.n2, "events --service shop", 0, c.timeline)
		})
	}
}

func TestPageNamesTheCause(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newPagedSite(t, Features{Voters: WitnessHost, Preferred: true})
		s.n1.Host.PowerOff()
		time.Sleep(s.SettleTime())
		s.expectNotices(notify.Failure, "db", "not served: n1 cannot be reached")
	})
}

func TestStatusSaysThatANodeWasFenced(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newPagedSite(t, Features{Voters: WitnessHost, Preferred: true, Fencing: true})
		s.n1.Host.PowerOff()
		time.Sleep(s.SettleTime())
		s.expectOutput(s.n2, "status", 0, "SRR on n2 has powered it off", "srrctl fence n1 --on")
	})
}

func TestQuickRestartOfACrashIsInTheTimeline(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newPagedSite(t, Features{Preferred: true})
		s.n1.Host.Crash("web")
		time.Sleep(5 * time.Second)
		s.expectOutput(s.n2, "events", 0, "crash", "restarted by srrd on n1")
	})
}

func TestRefusedDrainAdvisesUndrain(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newPagedSite(t, Features{})
		s.expectOutput(s.n1, "drain", 0)
		s.expectOutput(s.n2, "drain", exitRefused, "first run `srrctl undrain n1`")
	})
}

func TestRefusedDrainAdvisesToWaitForAJoiningServer(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newPagedSite(t, Features{Preferred: true})
		s.n2.Host.PowerOff()
		time.Sleep(30 * time.Second)
		s.n2.Host.PowerOn()
		s.must(s.n2.Start())
		time.Sleep(500 * time.Millisecond)
		s.expectOutput(s.n1, "drain", exitRefused, "first wait until n2 has joined")
	})
}

func TestOperatorsMoveOfASickServiceIsNoFailover(t *testing.T) {
	for _, command := range []string{"move web n2", "drain"} {
		runCase(t, command, func(t *testing.T) {
			s := newPagedSite(t, Features{Preferred: true})
			s.services[0].setBehavior(s.n1.Host, platformtest.Behavior{StartTime: 8 * time.Second})
			s.n1.Host.Crash("web")
			time.Sleep(3 * time.Second)
			s.expectOutput(s.n1, command, 0)
			time.Sleep(s.SettleTime())
			s.expectNotices(notify.Failover, "web")
		})
	}
}

// TestOldFailureExplainsNoMove: the failure of a member stays until it is cleared, also while the member runs again.
func TestOldFailureExplainsNoMove(t *testing.T) {
	Run(t, func(t *testing.T) {
		s := newPagedSite(t, Features{})
		s.apply(`
groups: {g: {per-node: {n1: {preference: 200}}}}
services: {a: {group: g, exec: /bin/true}, shop: {group: g, depends-on: [a], addresses: [192.0.2.120/24]}}`)
		s.n1.Host.SetBehavior("a", platformtest.Behavior{Broken: true})
		s.n1.Host.Crash("a")
		time.Sleep(s.SettleTime())
		s.n1.Host.SetBehavior("a", platformtest.Behavior{})
		s.n2.Host.PowerOff()
		time.Sleep(2 * time.Minute)
		s.n2.Host.PowerOn()
		s.must(s.n2.Start())
		time.Sleep(s.SettleTime())
		s.pager.take()
		s.expectOutput(s.n1, "drain", 0)
		time.Sleep(s.SettleTime())
		s.expectNotices(notify.Failover, "group g")
	})
}
