package status_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/notify"
	"srr/internal/service"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
	"srr/sim/host"
	"srr/sim/script"
)

// newAnycastCluster runs dns on n1 to n4. n5 does not have it.
func newAnycastCluster(t *testing.T, minimum int) *cluster {
	c := &cluster{t, script.New(1, func(*host.Effect) {}), map[string]*status.View{}}
	c.do("timers hello=1s dead=4s bfd=350ms", "router r1", "host n1 n2 n3 n4 n5", "lan lan1 r1 n1 n2 n3 n4 n5",
		fmt.Sprintf("service dns check restarts=0 anycast=%d on=n1,n2,n3,n4", minimum), "service web pref=n5:200", "boot")
	c.after(25 * time.Second)
	return c
}

func (c *cluster) explain(at, name string) api.Explain {
	h := c.world.Host(at)
	e, _ := h.Core().Explain(h.Now(), service.Unit{Name: name})
	return status.Explain(c.see(at), e)
}

func TestAnycastStatus(t *testing.T) {
	for name, tc := range map[string]struct {
		min            int
		faults         string
		state          string
		verdicts, lost string // served and protected; the nodes whose loss is not survived
		troubles       []string
	}{
		"healthy": {min: 2, state: "4 of 4 serving", verdicts: "yes yes"},
		"withdrawn": {
			min: 2, faults: "check n2 dns down", state: "3 of 4 serving (n2 unhealthy and withdrawn)", verdicts: "yes yes",
			troubles: []string{"warning dns: on n2: unhealthy and withdrawn"},
		},
		"drained":     {min: 2, faults: "do n2 drain", state: "3 of 4 serving (n2 drained)", verdicts: "yes yes"},
		"deactivated": {min: 2, faults: "do n2 deactivate dns", state: "3 of 3 serving", verdicts: "yes yes"},
		"failed": {
			min: 2, faults: "behave n2 dns start fail;die n2 dns", state: "3 of 4 serving (n2 failed)", verdicts: "yes yes",
			troubles: []string{"warning dns: on n2: "},
		},
		"without srrd": {
			min: 2, faults: "kill n2 srrd never", state: "3 of 4 serving (n2 srrd silent)", verdicts: "yes yes",
			troubles: []string{"warning node n2: "},
		},
		"below the minimum": {
			min: 3, faults: "power-off n2;power-off n3", state: "2 of 4 serving (n2 unreachable, n3 unreachable)", verdicts: "yes yes",
			troubles: []string{"warning dns: below the minimum of 3: 2 of 4 serving", "warning node n2: ", "warning node n3: "},
		},
		"a drained node protects": {
			min: 1, faults: "do n2 drain;do n3 deactivate dns;do n4 deactivate dns", state: "1 of 2 serving (n2 drained)", verdicts: "yes yes",
		},
		"an unhealthy node does not": {
			min: 1, faults: "check n2 dns down;do n3 deactivate dns;do n4 deactivate dns", state: "1 of 2 serving (n2 unhealthy and withdrawn)",
			verdicts: "yes no", lost: "power-off n1",
			troubles: []string{"warning dns: on n2: unhealthy and withdrawn", "warning dns: not protected: only n1 serves it"},
		},
		"all checks fail": {
			min: 1, faults: "do n3 deactivate dns;do n4 deactivate dns;check n1 dns down;check n2 dns down",
			state: "0 of 2 serving (n1 unhealthy but announced, n2 unhealthy but announced)", verdicts: "no no", lost: "power-off n1,power-off n2",
			troubles: []string{"critical dns: not served: 0 of 2 serving", "warning dns: on n1: unhealthy but announced", "warning dns: on n2: unhealthy but announced"},
		},
		"stopped": {
			min: 2, faults: "do n1 stop dns", state: "0 of 4 serving (n1 stopped, n2 stopped, n3 stopped, n4 stopped)", verdicts: "not applicable not applicable",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newAnycastCluster(t, tc.min)
			c.do(strings.Split(tc.faults, ";")...)
			c.after(45 * time.Second)
			for _, at := range []string{"n1", "n5"} {
				s := c.see(at)
				dns := must(s.FindService("dns"))
				if got, verdicts := dns.Anycast.Describe(), fmt.Sprint(dns.Served.Answer, " ", dns.Protected.Answer); got != tc.state || verdicts != tc.verdicts {
					t.Errorf("on %s: %q, served and protected: %s (%s)", at, got, verdicts, dns.Protected.Reason)
				}
				var troubles, lost []string
				for _, p := range diagnosis.Problems(&s) {
					if p.Severity != api.Notice {
						troubles = append(troubles, fmt.Sprintf("%s %s: %s", p.Severity, p.Subject, p.Text))
					}
				}
				if !slices.EqualFunc(troubles, tc.troubles, strings.HasPrefix) {
					t.Errorf("on %s: %q, want %q", at, troubles, tc.troubles)
				}
				for _, f := range diagnosis.Survives(&s).Failures {
					if !f.Survived {
						lost = append(lost, f.Line)
					}
				}
				if strings.Join(lost, ",") != tc.lost {
					t.Errorf("on %s: does not survive %q", at, lost)
				}
			}
			if e := c.explain("n1", "dns"); e.Anycast == nil || len(e.Candidates) > 0 || strings.Contains(fmt.Sprint(e.Verdict, e.Changes), "move") {
				t.Errorf("explain: %+v", e)
			}
		})
	}
}

// An instance that has failed its check since its start is not announced yet, whatever the other nodes do.
func TestAnycastUnhealthySinceStart(t *testing.T) {
	c := newAnycastCluster(t, 2)
	c.do("do n1 stop dns")
	c.after(5 * time.Second)
	c.do("check n1 dns down", "check n2 dns down", "check n3 dns down", "check n4 dns down", "do n1 start dns")
	c.after(3 * time.Second)
	for _, n := range c.explain("n1", "dns").Anycast.Nodes {
		if n.State != api.AnycastWithdrawn || !strings.Contains(n.Reason, "although too few") {
			t.Errorf("%+v", n)
		}
	}
}

// An upgrade of srrd moves no traffic, so it is no fault even at the minimum.
func TestAnycastUpgrade(t *testing.T) {
	c := newAnycastCluster(t, 4)
	c.do("do n2 detach")
	for range 500 {
		c.after(10 * time.Millisecond)
		for _, at := range []string{"n1", "n5"} {
			s := c.see(at)
			if a := s.Services[0].Anycast; len(a.Nodes) != 4 || len(c.troubles(at)) > 0 {
				t.Fatalf("on %s: %s; %q", at, a.Describe(), c.troubles(at))
			}
		}
	}
}

func TestAnycastBesideOrdinaryInstance(t *testing.T) {
	c := newAnycastCluster(t, 1)
	h := c.world.Host("n1")
	src := &status.Source{Core: h.Core().Snapshot(), RouterID: h.ID, Name: h.Name, Now: h.Wall(), Boot: h.Now().Boot}
	src.Core.Instances[0].Anycast.Min = 0
	s := c.views["n1"].Snapshot(src)
	if p := diagnosis.Problems(&s); len(p) == 0 || p[0].Severity != api.Critical || !strings.HasSuffix(p[0].Text, "at once") {
		t.Errorf("%+v", p)
	}
}

func TestAnycastNotices(t *testing.T) {
	c := newAnycastCluster(t, 2)
	watchers := map[string]*notify.Watcher{"n1": {}, "n4": {}, "n5": {}}
	step := func(faults string, want ...string) {
		t.Helper()
		c.do(strings.Split(faults, ";")...)
		var got []string
		for range 30 {
			c.after(time.Second)
			for name, w := range watchers {
				s := c.see(name)
				for _, n := range w.Step(c.world.Queue.Now(), &s) {
					got = append(got, n.String())
				}
			}
		}
		if !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("%s: %q, want %q", faults, got, want)
		}
	}
	step("")
	step("do n1 deactivate dns;do n2 deactivate dns;do n3 deactivate dns", "degraded: dns: below the minimum of 2", "degraded: dns: not protected")
	step("do n1 activate dns;do n2 activate dns", "return: dns: resolved: not", "return: dns: resolved: below the minimum")
	step("check n1 dns down", "degraded: dns: on n1: unhealthy and withdrawn")
	step("check n2 dns down", "degraded: dns: below the minimum of 2: 1 of 3 serving")
	step("check n4 dns down", "failure: dns: not served: 0 of 3 serving")
}

func TestAvoid(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service db on=n1,n2 pref=n1:200", "service web on=n1,n2 pref=n1:200 avoid=db")
	want := func(at string, notices ...string) {
		t.Helper()
		s := c.see(at)
		var got []string
		for _, p := range diagnosis.Problems(&s) {
			if p.Subject == "web" && p.Severity == api.Notice {
				got = append(got, p.Text)
			}
		}
		if !slices.Equal(got, notices) {
			t.Errorf("on %s: %q, want %q", at, got, notices)
		}
	}
	want("n1")
	e := c.explain("n1", "web")
	if e.Verdict != `web is on n2, ahead of n1 by the rule "anti-affinity"` || !slices.Equal(e.Avoids, []string{"db, which runs on n1"}) {
		t.Errorf("apart: %+v", e)
	}
	c.do("do n1 move web n1")
	c.after(5 * time.Second)
	want("n1", `shares n1 with db, which it avoids, because that node is ahead of n2 by the rule "target of a move"`)
	c.do("power-off n2")
	c.after(15 * time.Second)
	const shares = "shares n1 with db, which it avoids, because no other node is eligible"
	want("n1", shares)
	want("n3", "shares n1 with a service that it avoids, because no other node is eligible")
	if e := c.explain("n1", "web"); e.Verdict != "web "+shares {
		t.Errorf("together: %+v", e)
	}
}
