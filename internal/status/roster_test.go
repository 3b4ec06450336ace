package status_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/node/membership"
	"srr/internal/service"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
)

// watcher is the status view of n1, which runs web; tests supply its peers.
type watcher struct {
	*testing.T
	view status.View
	src  status.Source
}

func newWatcher(t *testing.T, expected ...status.Expected) *watcher {
	return &watcher{T: t, src: status.Source{
		RouterID: 1, Name: "n1", Now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Boot: time.Hour, Expected: expected,
		Core: node.Snapshot{
			Self:      node.SelfView{Medium: true, GateOpen: true, Flags: medium.Settled},
			Instances: []node.InstanceView{{Spec: &service.Spec{Name: "web"}, State: service.Started}},
		},
	}}
}

// talking is a node that is heard, with a standby of each service.
func talking(id routerid.ID, name string, services ...string) membership.NodeView {
	p := membership.NodeView{
		ID: id, Reach: medium.Reach{State: medium.ReachUp},
		Node: &medium.Record{Node: &medium.Node{Name: name, Flags: medium.Settled, Instances: len(services)}},
	}
	for _, s := range services {
		p.Instances = append(p.Instances, medium.Record{Instance: &medium.Instance{Service: s, State: service.Stopped}})
	}
	return p
}

// stale is a node of which only routers have kept the records.
func stale(id routerid.ID, name string) membership.NodeView {
	p := talking(id, name)
	p.Reach = medium.Reach{}
	return p
}

func (w *watcher) after(d time.Duration, peers ...membership.NodeView) *api.Snapshot {
	w.src.Now, w.src.Boot, w.src.Core.Peers = w.src.Now.Add(d), w.src.Boot+d, peers
	s := w.view.Snapshot(&w.src)
	return &s
}

// restart keeps only what the view has asked to be saved.
func (w *watcher) restart() {
	w.Helper()
	members, changed := w.view.Unsaved()
	var saved []status.Member
	if err := json.Unmarshal(must(json.Marshal(members)), &saved); err != nil || !changed {
		w.Fatalf("nothing to save: %v", err)
	}
	w.view = status.View{}
	w.view.Restore(saved)
}

func (w *watcher) wantNodes(s *api.Snapshot, want string) {
	w.Helper()
	var got []string
	for _, n := range s.Nodes[1:] {
		got = append(got, fmt.Sprintf("%d %s %s", n.RouterID, n.Name, n.State))
	}
	if strings.Join(got, ", ") != want {
		w.Errorf("the other nodes are %q, want %q", got, want)
	}
}

func (w *watcher) wantProtected(s *api.Snapshot, want api.Cause) {
	w.Helper()
	if v := must(s.FindService("web")).Protected; v.Cause != want {
		w.Errorf("protected: %+v, want the cause %s", v, want)
	}
}

func severityOf(s *api.Snapshot, subject string) api.Severity {
	for _, p := range diagnosis.Problems(s) {
		if p.Subject == subject {
			return p.Severity
		}
	}
	return ""
}

func TestPeerIsDownUntilHeard(t *testing.T) {
	w := newWatcher(t,
		status.Expected{Name: "n1", RouterID: 1, By: api.ExpectedPeer, Exact: true},
		status.Expected{Name: "n2", RouterID: 2, By: api.ExpectedPeer, Exact: true})
	s := w.after(0)
	w.wantNodes(s, "2 n2 down")
	w.wantProtected(s, api.CausePending)
	if diagnosis.Degraded(diagnosis.Problems(s)) || severityOf(s, "node n2") != api.Notice {
		t.Errorf("at the start: %+v", diagnosis.Problems(s))
	}
	s = w.after(20 * time.Second)
	w.wantProtected(s, api.CauseNotHeard)
	if n := diagnosis.Count(s); n.NodesUp != 1 || n.Nodes != 2 || severityOf(s, "node n2") != api.Warning {
		t.Errorf("later: %+v, %+v", n, diagnosis.Problems(s))
	}
	s = w.after(time.Second, talking(2, "n2", "db"))
	w.wantNodes(s, "2 n2 up")
	w.wantProtected(s, api.CauseSingleNode)
	w.wantProtected(w.after(time.Second), api.CauseSingleNode)
}

func TestVoterIsExpectedByName(t *testing.T) {
	w := newWatcher(t, status.Expected{Name: "n2", RouterID: 2, By: api.ExpectedVoter}, status.Expected{Name: "pi", By: api.ExpectedVoter})
	w.wantNodes(w.after(0), "2 n2 down")
	s := w.after(time.Minute, talking(7, "n2", "db"))
	w.wantNodes(s, "7 n2 up")
	w.wantProtected(s, api.CauseNotHeard) // pi may be a server
}

func TestSeenNodeSurvivesRestart(t *testing.T) {
	w := newWatcher(t)
	seen := w.after(0, talking(2, "n2", "db")).At
	w.wantNodes(w.after(time.Second), "2 n2 down") // the core drops a node that shares no service
	w.restart()
	w.after(time.Hour)
	s := w.after(20 * time.Second)
	w.wantNodes(s, "2 n2 down")
	w.wantProtected(s, api.CauseSingleNode)
	if n := s.Nodes[1]; !n.LastSeen.Equal(seen) || !n.Since.Equal(seen) || severityOf(s, "node n2") != api.Warning {
		t.Errorf("%+v, last seen at %v: %+v", n, seen, diagnosis.Problems(s))
	}
	w.src.Core.Missing = map[string][]routerid.ID{"web": {2}}
	w.wantProtected(w.after(time.Second), api.CauseNoStandby)
}

// TestStoppedStandby: srrd has ended on the only standby, whose host is still reachable.
func TestStoppedStandby(t *testing.T) {
	c := newCluster(t, 20*time.Second, "service web on=n1,n2 pref=n1:200,n2:100", "service ftp on=n3")
	c.do("do n2 shutdown")
	c.after(20 * time.Second)
	check := func(at string) {
		t.Helper()
		s := c.see(at)
		if v := must(s.FindService("web")).Protected; v.Answer != api.AnswerNo {
			t.Errorf("web on %s: %+v", at, v)
		}
	}
	check("n1")
	check("n3")
	delete(c.views, "n1") // as after a restart of a version without a roster
	c.after(20 * time.Second)
	check("n1")
}

// TestStandbyThatWithdrewItsServicesOneByOne: at a shutdown, the records of quick services vanish first.
func TestStandbyThatWithdrewItsServicesOneByOne(t *testing.T) {
	c := newCluster(t, 20*time.Second, "service web on=n1,n2 pref=n1:100,n2:200", "service db on=n1,n2 pref=n1:100,n2:200")
	c.do("behave n2 db stop slow", "do n2 shutdown")
	c.after(time.Minute)
	c.do("power-off n2")
	c.after(20 * time.Second)
	for _, svc := range c.see("n1").Services {
		if svc.Protected.Answer != api.AnswerNo {
			t.Errorf("%s: %+v, want it unprotected", svc.Name, svc.Protected)
		}
	}
}

func TestNoGhosts(t *testing.T) {
	w := newWatcher(t)
	w.after(0, talking(2, "n2"), talking(3, "n3"))
	w.wantNodes(w.after(time.Second, talking(2, "renamed"), stale(3, "n3"), talking(4, "n3"), stale(5, "n1")), "2 renamed up, 4 n3 up")
	w.restart()
	w.src.Core.Missing = map[string][]routerid.ID{"web": {3}}
	w.wantNodes(w.after(time.Second, stale(3, "n3")), "2 renamed down, 4 n3 down")
	w.src.Expected = []status.Expected{{Name: "n2", RouterID: 2, Exact: true}, {Name: "n3", RouterID: 6, Exact: true}}
	w.wantNodes(w.after(time.Second), "2 n2 down, 6 n3 down")
}

func TestRouterIDChangedBack(t *testing.T) {
	w := newWatcher(t)
	w.after(0, talking(2, "n2"))
	w.after(time.Second, talking(3, "n2"))
	w.wantNodes(w.after(time.Second, talking(2, "n2"), stale(3, "n2")), "2 n2 up")
}

func TestNamesakesAreBothExpected(t *testing.T) {
	w := newWatcher(t)
	w.after(0, talking(2, "debian"), talking(3, "debian"))
	w.restart()
	w.wantNodes(w.after(time.Second, talking(2, "debian")), "2 debian up, 3 debian down")
}

func TestForget(t *testing.T) {
	w := newWatcher(t)
	w.after(0, talking(2, "n2", "web"))
	w.src.Core.Missing = map[string][]routerid.ID{"web": {2}}
	if s := w.after(time.Second); diagnosis.MayForget(s, &s.Nodes[1]) != nil {
		t.Fatal(diagnosis.MayForget(s, &s.Nodes[1]))
	}
	if s := w.after(0); !slices.ContainsFunc(diagnosis.Problems(s), func(p api.Problem) bool { return p.Action != nil && p.Action.Command() == "srrctl forget n2" }) {
		t.Errorf("no problem offers to forget it: %+v", diagnosis.Problems(s))
	}
	w.view.Forget(2)
	w.restart()
	s := w.after(time.Minute, stale(2, "n2"))
	w.wantNodes(s, "")
	w.wantProtected(s, api.CauseSingleNode)
	w.wantNodes(w.after(time.Second, silentHolder()), "2 n2 silent") // no hold is hidden
	w.after(time.Second, talking(2, "n2"))
	w.wantNodes(w.after(time.Second), "2 n2 down")
}

func silentHolder() membership.NodeView {
	return membership.NodeView{ID: 2, Reach: medium.Reach{State: medium.ReachUp}, Unknown: map[string]membership.Unclear{"web": {NeedsWord: true}}}
}

func TestForgetIsRefused(t *testing.T) {
	for _, c := range []struct {
		by     string
		peers  []membership.NodeView
		remedy string
	}{
		{"", []membership.NodeView{talking(2, "n2")}, "disable --now srrd"},
		{"", []membership.NodeView{silentHolder()}, "confirm-stopped n2 web"},
		{api.ExpectedPeer, nil, "delete it from peers"},
		{api.ExpectedVoter, nil, "quorum replace n2"},
	} {
		w := newWatcher(t, status.Expected{Name: "n2", RouterID: 2, By: c.by})
		s := w.after(0, c.peers...)
		if r, _ := errors.AsType[*api.Refusal](diagnosis.MayForget(s, &s.Nodes[1])); r == nil || !strings.Contains(r.Advice, c.remedy) {
			t.Errorf("%+v, want the remedy %q", r, c.remedy)
		}
	}
}

func TestRosterIsBounded(t *testing.T) {
	w := newWatcher(t)
	saved := make([]status.Member, status.MaxMembers)
	for i := range saved {
		saved[i] = status.Member{RouterID: routerid.ID(10 + i), LastSeen: w.src.Now.Add(time.Duration(i-len(saved)) * time.Hour)}
	}
	saved[5].Forgotten = true
	w.view.Restore(saved)
	w.after(0, talking(2, "n2"), talking(3, "n3"))
	kept := w.view.Members()
	if len(kept) != status.MaxMembers || kept[1].RouterID != 3 || slices.Contains(kept, saved[0]) || slices.Contains(kept, saved[5]) {
		t.Errorf("%d members, beginning with %+v", len(kept), kept[:8])
	}
}

func TestRosterIsRarelySaved(t *testing.T) {
	w, saves := newWatcher(t), 0
	for range 60 {
		w.after(time.Minute, talking(2, "n2"))
		if _, changed := w.view.Unsaved(); changed {
			saves++
		}
	}
	if saves != 6 {
		t.Errorf("saved %d times in an hour", saves)
	}
}

func TestNodeWithoutServices(t *testing.T) {
	w := newWatcher(t)
	late, starting := talking(4, "n4"), talking(5, "n5")
	late.Node.Node.Instances, starting.Node.Node.Flags = 1, 0
	s := w.after(0, talking(2, "n2"), talking(3, "n3"), late, starting)
	s.Quorum = &api.Quorum{Voters: []api.Voter{{Name: "n3"}}}
	for name, want := range map[string]api.Severity{"n1": "", "n2": api.Warning, "n3": api.Notice, "n4": "", "n5": ""} {
		if got := severityOf(s, "node "+name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	w = newWatcher(t)
	w.src.Core.Instances = nil
	s = w.after(0, talking(2, "n2"))
	if len(diagnosis.Problems(s)) != 1 || severityOf(s, "node n1") != api.Notice {
		t.Errorf("no node has services: %+v", diagnosis.Problems(s))
	}
}

func TestRestoreSkipsDamagedEntries(t *testing.T) {
	var v status.View
	v.Restore([]status.Member{{Name: "n1"}, {RouterID: 2, Name: "n2"}, {RouterID: 3, Name: "n\x1b[2J\n3"}})
	if got := v.Members(); len(got) != 1 || got[0].Name != "n2" {
		t.Errorf("%+v", got)
	}
}
