package status_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/base/seedtest"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
	"srr/sim"
	"srr/sim/host"
	"srr/sim/script"
)

// cluster is a simulated cluster with a status view for each node.
type cluster struct {
	*testing.T
	world *script.World
	views map[string]*status.View
}

// newCluster boots three nodes on a LAN with a router, and lets them settle. Lines define the
// services.
func newCluster(t *testing.T, settle time.Duration, lines ...string) *cluster {
	t.Helper()
	c := &cluster{t, script.New(1, func(*host.Effect) {}), map[string]*status.View{}}
	c.do(append(append([]string{"timers hello=1s dead=4s bfd=350ms", "router r1", "host n1 n2 n3", "lan lan1 r1 n1 n2 n3"}, lines...), "boot")...)
	c.after(settle)
	return c
}

func (c *cluster) do(lines ...string) {
	c.Helper()
	for _, l := range lines {
		if err := c.world.Do(l); err != nil {
			c.Fatalf("%s: %v", l, err)
		}
	}
}

// after lets time pass. Every node makes a snapshot ten times a second, as srrd does.
func (c *cluster) after(d time.Duration) {
	c.Helper()
	for end := c.world.Queue.Now() + d; c.world.Queue.Now() < end; {
		if err := c.world.Run(nil, min(end, c.world.Queue.Now()+100*time.Millisecond), func() bool { return false }); err != nil {
			c.Fatal(err)
		}
		for _, h := range c.world.Hosts {
			if h.Core() != nil {
				c.see(h.Name)
			}
		}
	}
}

// see is the cluster as one node shows it now.
func (c *cluster) see(name string) api.Snapshot {
	h := c.world.Host(name)
	v := c.views[name]
	if v == nil {
		v = &status.View{}
		c.views[name] = v
	}
	return v.Snapshot(&status.Source{Core: h.Core().Snapshot(), Cluster: "sim", RouterID: h.ID, Name: h.Name, Now: h.Wall(), Boot: h.Now().Boot})
}

// where is whether and where a service runs, in the words of one node.
func (c *cluster) where(at, service string) string {
	c.Helper()
	s := c.see(at)
	svc, err := s.FindService(service)
	if err != nil {
		c.Fatalf("on %s: %v", at, err)
	}
	w := diagnosis.Locate(&s, svc)
	return strings.TrimSpace(string(w.Runs) + " " + w.Titles())
}

// troubles are the problems that are more than a notice.
func (c *cluster) troubles(at string) (list []string) {
	s := c.see(at)
	for _, p := range diagnosis.Problems(&s) {
		if p.Severity != api.Notice {
			list = append(list, p.Subject+": "+p.Text)
		}
	}
	return list
}

func (c *cluster) want(at, service, want string) {
	c.Helper()
	if got := c.where(at, service); got != want {
		c.Errorf("at %v on %s: %s is %q, want %q", c.world.Queue.Now(), at, service, got, want)
	}
}

func (c *cluster) wantTroubles(at string, want ...string) {
	c.Helper()
	if got := c.troubles(at); !slices.Equal(got, want) {
		c.Errorf("at %v on %s: %q, want %q", c.world.Queue.Now(), at, got, want)
	}
}

// TestConfiguredElsewhere: a node without a service shows the same status for it as the others.
func TestConfiguredElsewhere(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web on=n1", "service ftp on=n1,n2", "service dns on=n3")
	for _, at := range []string{"n1", "n2", "n3"} {
		c.want(at, "web", "running n1")
		c.wantTroubles(at)
	}
	c.do("do n1 stop ftp")
	c.after(3 * time.Second)
	c.want("n3", "ftp", "not running")
	c.wantTroubles("n3")
}

// TestFirstSeconds: a service that is about to start is not reported as a problem.
func TestFirstSeconds(t *testing.T) {
	c := newCluster(t, 0, "service web", "service db on=n1,n2")
	for range 100 {
		c.after(100 * time.Millisecond)
		for _, h := range c.world.Hosts {
			if h.Core() == nil || !h.Core().Self().Medium {
				continue
			}
			for _, line := range c.troubles(h.Name) {
				if strings.HasPrefix(line, "web") && !strings.Contains(line, "starting on") || strings.HasPrefix(line, "db") && !strings.Contains(line, "starting on") {
					t.Errorf("at %v on %s: %s", c.world.Queue.Now(), h.Name, line)
				}
			}
		}
	}
	c.wantTroubles("n3")
}

// TestNotActivated: a service that was never activated is not reported as a problem.
func TestNotActivated(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web")
	c.do("do n1 deactivate web", "do n2 deactivate web", "do n3 deactivate web")
	c.after(30 * time.Second)
	c.want("n1", "web", "not running")
	c.wantTroubles("n1")
}

// TestDetached: an upgrade of srrd causes no problem reports, unless srrd does not come back.
func TestDetached(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web on=n1,n2 pref=n1:200,n2:100", "service ftp on=n1", "service dns on=n3", "service disk resource on=n1,n2 pref=n1:200,n2:100")
	c.do("do n1 detach")
	for !c.world.Host("n1").Probing() { // the next srrd has begun
		c.after(time.Millisecond)
		c.wantTroubles("n2")
	}
	c.do("kill n1 srrd never")
	for range 55 {
		c.after(time.Second)
		c.wantTroubles("n2")
	}
	c.want("n2", "web", "not known n1")
	c.after(30 * time.Second)
	c.want("n2", "web", "running n2")
	c.want("n2", "ftp", "not known n1")
	c.wantTroubles("n2",
		"disk: on n1: it is not known whether it is running: srrd there is silent, so an operator must confirm that the service has stopped",
		"ftp: not known whether it runs: no node that has it is heard; it ran on n1",
		"web: not protected: no other node could take it over", "node n1: detached: services run without a daemon")
}

// TestLastKnown: an unreachable node is shown with its last known state, marked as such.
func TestLastKnown(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web on=n1,n2 pref=n1:200,n2:100", "service ftp on=n2", "service dns on=n3")
	c.do("power-off n2")
	c.after(20 * time.Second)
	s := c.see("n1")
	for _, name := range []string{"web", "ftp"} {
		svc, _ := s.FindService(name)
		if i := svc.On(0x0a000002); i == nil || i.LastKnown.IsZero() || i.Word() != "not heard" || i.Runs() {
			t.Errorf("%s on n2, which has no power: %+v", name, i)
		}
	}
	c.want("n1", "web", "running n1")
	c.want("n1", "ftp", "not known n2")
	c.wantTroubles("n1", "ftp: not known whether it runs: no node that has it is heard; it ran on n2", "web: not protected: no other node could take it over (n2: cannot be reached)", "node n2: cannot be reached")
}

// TestAlone: a node without network reports that, and shows only the last known state of the others.
func TestAlone(t *testing.T) {
	for _, cut := range []string{"link-down n1 lan1", "kill n1 ospfd never"} {
		c := newCluster(t, 30*time.Second, "service web pref=n2:200", "service db on=n2,n3 pref=n3:200", "service ftp on=n1")
		c.do(cut)
		c.after(20 * time.Second)
		s := c.see("n1")
		if diagnosis.Isolation(&s) == "" {
			t.Errorf("%s: n1 does not say that it is alone", cut)
		}
		c.want("n1", "web", "not known n2")
		c.want("n1", "db", "not known n3")
		if n, err := s.FindNode("n2"); err != nil || n.State != api.NodeDown {
			t.Errorf("%s: n2 is %+v, %v", cut, n, err)
		}
		for _, line := range c.troubles("n1") {
			if !strings.HasPrefix(line, "this node: ") && !strings.HasPrefix(line, "cluster: ") {
				t.Errorf("%s: n1 says %q", cut, line)
			}
		}
		c.wantTroubles("n3", "ftp: not known whether it runs: no node that has it is heard; it ran on n1", "node n1: cannot be reached")
	}
}

// TestNames: texts use node names, whatever the state of the nodes.
func TestNames(t *testing.T) {
	id := regexp.MustCompile(`\b10\.0\.0\.\d+\b`)
	texts := 0
	for seed := range seedtest.Count(uint64(10)) {
		p := sim.NewPlan(seed)
		w := script.New(seed, func(*host.Effect) {})
		views := map[string]*status.View{}
		for _, text := range p.Build {
			if err := w.Do(text); err != nil {
				t.Fatal(err)
			}
		}
		for _, fault := range p.Faults[:min(len(p.Faults), 40)] {
			if err := w.Run([]script.Step{fault}, fault.At+time.Second, func() bool { return false }); err != nil {
				t.Fatal(err)
			}
			for _, h := range w.Hosts {
				if h.Core() == nil {
					continue
				}
				if views[h.Name] == nil {
					views[h.Name] = &status.View{}
				}
				s := views[h.Name].Snapshot(&status.Source{Core: h.Core().Snapshot(), RouterID: h.ID, Name: h.Name, Now: h.Wall(), Boot: h.Now().Boot})
				for _, text := range said(&s, h) {
					texts++
					for _, found := range id.FindAllString(text, -1) {
						if title := s.NodeTitle(w.ByID(must(routerid.Parse(found))).ID); title != found {
							t.Errorf("seed %d at %v on %s: %q is about %s", seed, fault.At, h.Name, text, title)
						}
					}
				}
			}
		}
	}
	if texts < seedtest.Count(1000) {
		t.Errorf("only %d texts were read", texts)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// said returns all texts that a node displays.
func said(s *api.Snapshot, h *host.Host) (texts []string) {
	texts = append(texts, s.Gate.Reasons...)
	for _, p := range diagnosis.Problems(s) {
		texts = append(texts, p.Subject, p.Text, p.Advice)
	}
	for i := range s.Services {
		for _, inst := range s.Services[i].Instances {
			texts = append(texts, inst.HoldReason, inst.Detail, inst.Stays)
			if inst.Pending != nil {
				texts = append(texts, inst.Pending.Action)
			}
		}
	}
	for i := range s.Units {
		e, ok := h.Core().Explain(h.Now(), s.Units[i].Key())
		if !ok {
			continue
		}
		v := status.Explain(*s, e)
		texts = slices.Concat(texts, []string{v.Verdict}, v.Objections, v.Blocking, v.Changes)
		for _, c := range v.Candidates {
			texts = append(append(texts, c.WhyNot...), c.Facts...) // a comparison of router IDs shows them
		}
	}
	return texts
}

// TestExclusionDiffers: the service starts nowhere, and every node says why.
func TestExclusionDiffers(t *testing.T) {
	c := newCluster(t, 90*time.Second, "quorum n1 n2 n3", "service db strict")
	c.do("do n1 stop db")
	c.after(5 * time.Second)
	s := c.see("n1")
	other := &must(s.FindService("db")).Instances[1]
	other.Flags = slices.DeleteFunc(other.Flags, func(f string) bool { return f == api.FlagStrict })
	s.Units[0].Intent = nil
	const want = "strict on n1 and n3, not on n2: no node starts it until the configuration files match"
	if !slices.ContainsFunc(diagnosis.Problems(&s), func(p api.Problem) bool { return p.Text == want }) {
		t.Errorf("status: %+v", diagnosis.Problems(&s))
	}
	h := c.world.Host("n1")
	e, _ := h.Core().Explain(h.Now(), s.Units[0].Key())
	if v := status.Explain(s, e); !strings.HasSuffix(v.Verdict, want) || strings.Contains(strings.Join(v.Changes, " "), "move") {
		t.Errorf("explain: %+v", v)
	}
}

// TestExplainTellsAllObjections: the further objections have their own field, and do not change the other fields.
func TestExplainTellsAllObjections(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web")
	c.do("do n1 stop web")
	c.after(5 * time.Second)
	c.do("do n1 maintenance on")
	c.after(5 * time.Second)
	s, h := c.see("n1"), c.world.Host("n1")
	e, _ := h.Core().Explain(h.Now(), s.Units[0].Key())
	v := status.Explain(s, e)
	want := []string{"web does not start here: " + e.Here, "web does not start here: another node ranks better", "web does not start here: this node is in maintenance"}
	if !strings.HasPrefix(e.Here, "an operator stopped it") || !slices.Equal(v.Objections, want) {
		t.Errorf("objections %q, want %q", v.Objections, want)
	}
	if here := v.Candidates[2]; len(v.Blocking) > 0 || !slices.Equal(here.WhyNot, []string{e.Here}) {
		t.Errorf("blocking %q, why not %q", v.Blocking, here.WhyNot)
	}
}
