package node_test

import (
	"slices"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// standby is a core whose service web runs on one other node.
type standby struct {
	*node.Node
	now     node.Now
	options node.Options
	counter uint64
}

const holderID routerid.ID = 0x0a000002

func newStandby(o node.Options, change func(*service.Spec)) *standby {
	spec := testSpec("web")
	spec.Primitives = [service.NumPrimitives]bool{}
	change(&spec)
	o.Name, o.RouterID, o.Services = "n1", 0x0a000001, []service.Spec{spec}
	s := &standby{now: node.Now{Boot: time.Hour, Wall: wallStart}, options: o}
	s.Node = node.New(s.now, o)
	s.step(node.Medium{Event: medium.Links{Full: []routerid.ID{holderID}}}, node.Medium{Event: medium.Reachable{Routers: reach(holderID)}})
	s.step(s.holderReports(1), s.fromHolder(medium.Record{Instance: &medium.Instance{
		Service: "web", Addresses: spec.Addresses, State: service.Started, Preference: 200, Claim: 1, DeadAfter: spec.DeadAfter,
	}}), node.Medium{Event: medium.Up{}})
	s.pass(20 * time.Second)
	return s
}

func (s *standby) fromHolder(r medium.Record) node.Input {
	s.counter++
	r.Author, r.Nonce, r.Version = holderID, 7, medium.Version{Incarnation: 1, Counter: s.counter}
	return node.Medium{Event: medium.Seen{Record: r}}
}

func (s *standby) holderReports(report uint32) node.Input {
	return s.fromHolder(medium.Record{Node: &medium.Node{
		Name: "n2", Flags: medium.Settled, Instances: 1, InstanceSet: medium.AddToSet(0, "web"), Evidence: medium.NodeEvidence{Report: report},
	}})
}

// step echoes the records, and names those that have a new version: "" is the node record.
func (s *standby) step(facts ...node.Input) (flooded []string) {
	before := slices.Clone(s.Output().Records)
	s.Step(s.now, facts...)
	for _, r := range s.Output().Records {
		if !slices.ContainsFunc(before, func(b medium.Record) bool { return b.Version == r.Version }) {
			flooded = append(flooded, r.Key().Service)
		}
		s.Step(s.now, node.Medium{Event: medium.Seen{Record: r}})
	}
	return flooded
}

func (s *standby) pass(d time.Duration) {
	for range d / time.Second {
		s.now.Boot += time.Second
		s.step(node.Tick{})
	}
}

// evidence returns the evidence that the node floods.
func (s *standby) evidence() (n medium.NodeEvidence, i medium.InstanceEvidence) {
	for _, r := range s.Output().Records {
		if r.Node != nil {
			n = r.Node.Evidence
		} else {
			i = r.Instance.Evidence
		}
	}
	return n, i
}

func leader(s *service.Spec) { s.HasCheck, s.Leader, s.CheckInterval = true, true, 10*time.Second }

func TestEvidenceIsALevel(t *testing.T) {
	s := newStandby(node.Options{}, func(*service.Spec) {})
	passed := node.Preflight{Service: "web", Result: medium.PreflightPassed}
	failed := node.Preflight{Service: "web", Result: medium.PreflightFailed, Fault: "no such file"}
	voters := node.Voters{Total: 3, Usable: []string{"n1", "n2"}}
	for k, c := range []struct {
		fact    node.Input
		flooded []string
		want    medium.Preflight
	}{
		{voters, nil, medium.PreflightUnreported},
		{node.Report{}, []string{"web", ""}, medium.PreflightPending},
		{passed, []string{"web"}, medium.PreflightPassed},
		{passed, nil, medium.PreflightPassed},
		{voters, nil, medium.PreflightPassed},
		{node.Report{}, []string{""}, medium.PreflightPassed},
		{node.Voters{Total: 3, Usable: []string{"n1"}}, []string{""}, medium.PreflightPassed},
		{node.Preflight{Service: "gone"}, nil, medium.PreflightPassed},
		{failed, []string{"web"}, medium.PreflightFailed},
	} {
		flooded := s.step(c.fact)
		if _, e := s.evidence(); !slices.Equal(flooded, c.flooded) || e.Preflight != c.want {
			t.Errorf("%d, %+v: floods %q with %+v", k, c.fact, flooded, e)
		}
	}
	if n, _ := s.evidence(); n.Report != 2 || n.Voters != 3 || len(n.Usable) != 1 || n.SoleNeighbor != holderID {
		t.Errorf("node evidence: %+v", n)
	}
}

func TestCheckEvidence(t *testing.T) {
	s := newStandby(node.Options{}, leader)
	want := func(when string, age medium.CheckAge, unfit bool) {
		t.Helper()
		if _, e := s.evidence(); e.Check != age || e.Unfit != unfit {
			t.Errorf("%s: %+v", when, e)
		}
	}
	check := func(h service.Health) []string { return s.step(node.Checked{Service: "web", Health: h, Last: h}) }
	s.step(node.Report{})
	want("before the first result", medium.CheckAwaited, false)
	check(service.Standby)
	want("another node leads", medium.CheckCurrent, false)
	for range 5 {
		s.pass(time.Minute)
		if flooded := append(check(service.Standby), s.step(node.Report{})...); !slices.Equal(flooded, []string{""}) {
			t.Errorf("at rest it floods %q", flooded)
		}
	}
	check(service.Down)
	want("the check fails", medium.CheckCurrent, true)
	check(service.Standby)
	s.pass(time.Minute)
	s.step(node.Report{})
	want("a late result", medium.CheckCurrent, false)
	s.pass(2 * time.Minute)
	s.step(node.Report{})
	want("no more results", medium.CheckOverdue, false)
	check(service.Standby)
	want("a result at last", medium.CheckCurrent, false)
}

func TestEvidenceAfterReload(t *testing.T) {
	for _, activation := range []service.Activation{testSpec("web").Activation, service.ActivateManual} {
		s := newStandby(node.Options{}, func(s *service.Spec) { s.Activation = activation })
		s.step(node.Report{}, node.Preflight{Service: "web", Result: medium.PreflightPassed})
		s.options.Services[0].CheckDigest, s.options.StartCutOff = 7, true
		s.Reconfigure(s.now, s.options)
		want := medium.InstanceEvidence{Preflight: medium.PreflightPassed, CheckDigest: 7}
		if got := s.Snapshot().Instances[0].Evidence; got != want {
			t.Errorf("activation %v: %+v", activation, got)
		}
		if _, got := s.evidence(); activation != service.ActivateManual && got != want {
			t.Errorf("it floods %+v", got)
		}
	}
}

func TestReportsEvaluateNoUnit(t *testing.T) {
	s := newStandby(node.Options{}, func(*service.Spec) {})
	s.step(node.Report{})
	if due := s.DueAfter(s.holderReports(2), node.Report{}, node.Voters{Total: 3}); due != 0 {
		t.Errorf("%d units are evaluated", due)
	}
	if s.DueAfter(node.Medium{Event: medium.Reachable{}}) == 0 {
		t.Error("the loss of a node evaluates no unit either")
	}
}

// TestNeedsNeighbor compares the evidence with what the core does when its only neighbor, the holder, dies.
func TestNeedsNeighbor(t *testing.T) {
	const carrier = routerid.ID(1)
	for bits := range 16 {
		o, onLAN, verified := node.Options{Direct: bits&1 != 0, StartCutOff: bits&2 != 0}, bits&4 != 0, bits&8 != 0
		s := newStandby(o, func(s *service.Spec) {
			s.OnLAN = onLAN
			if verified {
				s.Release, s.Primitives[service.Start], s.Primitives[service.Stop] = service.ReleaseVerified, true, true
			}
		})
		s.step(node.Report{})
		_, e := s.evidence()
		links, left := medium.Links{}, reach()
		if o.Direct && onLAN {
			links, left = medium.Links{Full: []routerid.ID{carrier}, LANOnly: true}, reach(carrier)
		}
		s.step(node.Medium{Event: links}, node.Medium{Event: medium.Reachable{Routers: left}})
		s.pass(2 * time.Minute)
		if state, _ := s.State("web"); state.Held() == e.NeedsNeighbor {
			t.Errorf("peers %v, start when cut off %v, on a LAN %v, verified %v: %s with %+v", o.Direct, o.StartCutOff, onLAN, verified, state, e)
		}
	}
}

// A standby publishes a probe result only when it changes, so a reload must not forget it.
func TestReloadKeepsProbeResults(t *testing.T) {
	s := newStandby(node.Options{}, func(*service.Spec) {})
	want := medium.ProbeResults{Claim: 1, Rival: 9}
	s.step(node.ProbedOutside{Service: "web", ProbeResults: want})
	command := func(verb node.Verb) {
		if _, err := s.Command(s.now, node.Command{Verb: verb, Subject: "web"}); err != nil {
			t.Fatal(err)
		}
		s.pass(10 * time.Second)
	}
	command(node.Deactivate)
	if state, _ := s.State("web"); state != service.Inactive {
		t.Fatalf("web is %v", state)
	}
	s.Reconfigure(s.now, s.options)
	command(node.Activate)
	for _, r := range s.Output().Records {
		if r.Instance != nil && r.Instance.ProbeResults == want {
			return
		}
	}
	t.Errorf("no record has the result %+v", want)
}
