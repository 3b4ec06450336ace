package status_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/command"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// wantProblem requires a problem of that severity on each node, and returns the snapshot of the last.
func (c *cluster) wantProblem(severity api.Severity, text string) (s api.Snapshot) {
	c.Helper()
	for _, at := range []string{"n1", "n2", "n3"} {
		s = c.see(at)
		problems := diagnosis.Problems(&s)
		matching := slices.DeleteFunc(slices.Clone(problems), func(p api.Problem) bool { return !strings.Contains(p.Subject+": "+p.Text, text) })
		if len(matching) != 1 || matching[0].Severity != severity {
			c.Errorf("on %s: %+v, want one %s with %q", at, problems, severity, text)
		}
	}
	return s
}

func TestStraysShowEverywhere(t *testing.T) {
	c := newCluster(t, 30*time.Second, "quorum n1 n2 n3", "service db strict"+ranked, "service web"+ranked)
	c.do("do n3 maintenance on", "stray n3 db", "stray n3 web", "probe n2 web fail")
	c.after(35 * time.Second)
	c.wantProblem(api.Critical, "db: on n3: it is running although srrd has not started it")
	c.wantProblem(api.Warning, "web: on n3: it is running although srrd has not started it")
	s := c.wantProblem(api.Warning, "on n2: srrd cannot tell whether it runs")
	if db, web := must(s.FindService("db")), must(s.FindService("web")); db.Protected.Yes() || web.Protected.Cause != api.CauseProbeFailed {
		t.Errorf("protected: %+v and %+v", db.Protected, web.Protected)
	}
	c.do("do n3 maintenance off", "stray n3 web ends", "probe n2 web ok")
	c.after(35 * time.Second)
	c.wantTroubles("n1")
}

func TestStoppedMemberIsNoOutage(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service disk resource critical group=shop"+ranked,
		"service db resource critical group=shop deps=disk"+ranked, "service web critical group=shop deps=db"+ranked)
	c.do("do n2 stop db --member")
	for range 100 {
		c.after(50 * time.Millisecond)
		c.wantTroubles("n1")
	}
	s := c.wantProblem(api.Notice, "db: stopped by an operator, together with web")
	group := s.Unit(service.Unit{Name: "shop", Group: true})
	if w := diagnosis.LocateUnit(&s, group); w.Titles() != "n1" || !command.OfVerb(api.Run).Forms[0].Offered(&command.Target{Snapshot: &s, Unit: group}) {
		t.Errorf("the group: %+v", w)
	}
	if web := must(s.FindService("web")); web.Why != api.WhyStopped || web.Served.Cause != api.CauseStopped || diagnosis.Assurance(&s) == "" {
		t.Errorf("web: %s, %+v", web.Why, web.Served)
	}
	c.do("do n1 run db")
	c.after(5 * time.Second)
	c.want("n3", "web", "running n1")
}

func TestReleasedInstanceBlocksNothing(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web check"+ranked)
	c.do("behave n1 web restart hang", "behave n1 web stop block", "check n1 web down")
	seen := map[string]bool{}
	for range 60 {
		c.after(3 * time.Second)
		s := c.see("n3")
		web := must(s.FindService("web"))
		if c.where("n3", "web") != "running n2" {
			continue
		}
		troubles := strings.Join(c.troubles("n3"), "\n")
		failed := web.Instances[0].State == service.FailedHeld.String()
		if !web.Protected.Yes() || web.Protected.Node != "n3" || strings.Contains(troubles, "blocks") ||
			failed && !strings.Contains(troubles, "without its addresses") {
			t.Fatalf("n1 is %s: %+v, %s", web.Instances[0].State, web.Protected, troubles)
		}
		seen[web.Instances[0].State] = true
	}
	if !seen[service.Stopping.String()] || !seen[service.FailedHeld.String()] {
		t.Errorf("the states of n1: %v", seen)
	}
}
