package diagnosis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
)

// diskSnapshot is the view of n1, which runs the group web: a disk and a service that uses it. The replica on n2 is
// resyncing.
func diskSnapshot() *api.Snapshot {
	instances := func() []api.Instance {
		return []api.Instance{
			{RouterID: 1, Node: "n1", State: "active/started", Hold: api.Held},
			{RouterID: 2, Node: "n2", State: "active/stopped", Flags: []string{api.FlagOutOfDate}},
		}
	}
	return &api.Snapshot{
		RouterID: 1, Node: "n1", Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateOpen},
		Nodes: []api.Node{{RouterID: 1, Name: "n1", Self: true, State: api.NodeUp}, {RouterID: 2, Name: "n2", State: api.NodeUp}, {RouterID: 3, Name: "n3", State: api.NodeUp}},
		Units: []api.Unit{{Name: "web", Group: true, Members: []string{"apache", "disk"}, Eligible: 2}},
		Services: []api.Service{
			{Name: "apache", Group: "web", Local: true, Critical: true, Instances: instances()},
			{Name: "disk", Group: "web", Local: true, Critical: true, Instances: instances(), Mirror: &api.Mirror{Holder: true, Copies: []api.MirrorCopy{
				{Node: "n1", State: api.CopyGood},
				{Node: "n2", State: api.CopyCatchingUp, Since: time.Unix(1000, 0), ToCopyBytes: 100, CopiedBytes: 42, LeftSeconds: 60},
			}}},
		},
	}
}

// TestCopyProblems: each node reports the missing, stale and unused replicas that it knows of.
func TestCopyProblems(t *testing.T) {
	const progress = "disk: only one replica is up to date; that of n2 is catching up 42 %, 1 min left"
	for name, c := range map[string]struct {
		change func(*api.Snapshot, *api.Service)
		want   []string
	}{
		"one catches up": {func(*api.Snapshot, *api.Service) {}, []string{progress}},
		"all are good":   {func(_ *api.Snapshot, d *api.Service) { d.Mirror.Copies[1].State = api.CopyGood }, nil},
		"one of three is lost": {func(_ *api.Snapshot, d *api.Service) {
			d.Mirror.Copies[1].State = api.CopyGood
			d.Mirror.Copies = append(d.Mirror.Copies, api.MirrorCopy{Node: "n4", State: api.CopyOutOfDate})
		}, []string{"disk: 2 of 3 replicas are up to date; that of n4 is out of date"}},
		"a node with a copy lacks the service": {func(_ *api.Snapshot, d *api.Service) {
			d.Mirror.Copies = []api.MirrorCopy{{Node: "n1", State: api.CopyGood}, {Node: "n2", State: api.CopyGood}, {Node: "n3", State: api.CopyGood}}
		}, []string{"disk: n3 has a replica, but the service is not configured there, so that replica is not kept up to date"}},
		"a node with the service lacks a copy": {func(_ *api.Snapshot, d *api.Service) { d.Mirror.Copies = d.Mirror.Copies[:1] }, []string{"disk: no replica on n2, so it cannot run there"}},
		"this node has no copy":                {func(_ *api.Snapshot, d *api.Service) { d.Mirror = nil }, []string{"disk: no up-to-date replica of the disk on n2"}},
		"on one node only": {func(s *api.Snapshot, d *api.Service) {
			d.Mirror.Copies, d.Instances = nil, d.Instances[:1]
		}, []string{"disk: configured on n1 only: a mirrored disk needs a second node"}},
	} {
		s := diskSnapshot()
		s.Services[0].Instances[1].Flags = nil
		s.Alarms = []api.Alarm{{Severity: api.Warning, Code: "copies", Service: "disk", Text: "the alarm of the holder"}}
		c.change(s, &s.Services[1])
		var got []string
		for _, p := range Problems(s) {
			if p.Text != "the alarm of the holder" {
				got = append(got, p.Subject+": "+p.Text)
			} else if name == "one catches up" {
				t.Error("it is said twice")
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// TestMissingReplicaAdvice: the advised command is accepted, and does not undo a step of a membership change.
func TestMissingReplicaAdvice(t *testing.T) {
	for want, change := range map[string]func(*api.Snapshot){
		"srrctl mirror add disk n2": func(s *api.Snapshot) {
			s.Shared = &api.Shared{Steps: []string{"drain n3"}, Changing: []string{"n3"}}
		},
		"on n1: srrctl mirror add disk n2": func(s *api.Snapshot) { s.RouterID, s.Node = 2, "n2" },
		"wait for the remaining steps of the membership change": func(s *api.Snapshot) {
			s.Shared = &api.Shared{Steps: []string{"remove n2 and revoke its keys"}, Changing: []string{"n2"}}
		},
	} {
		s := diskSnapshot()
		s.Services[1].Mirror.Copies = s.Services[1].Mirror.Copies[:1]
		change(s)
		if problems := Problems(s); !slices.ContainsFunc(problems, func(p api.Problem) bool { return p.Advice == want }) {
			t.Errorf("want %q: %+v", want, problems)
		}
	}
}

// TestAllReplicasLost: neither mirror add nor mirror accept can help then.
func TestAllReplicasLost(t *testing.T) {
	blank := api.MirrorCopy{Node: "n1", State: api.CopyGood, Problem: "there is none"}
	for name, c := range map[string]struct {
		copies []api.MirrorCopy
		want   bool
	}{
		"the only device is blank": {[]api.MirrorCopy{blank}, true},
		"none was ever resynced":   {[]api.MirrorCopy{{Node: "n1", State: api.CopyIncomplete}, {Node: "n2", State: api.CopyIncomplete}}, true},
		"an older one is left":     {[]api.MirrorCopy{blank, {Node: "n2", State: api.CopyOutOfDate}}, false},
		"a good one is left":       {[]api.MirrorCopy{blank, {Node: "n2", State: api.CopyGood}}, false},
	} {
		s := diskSnapshot()
		s.Services[1].Instances[0].State, s.Services[1].Instances[0].Hold = "active/stopped", ""
		s.Services[1].Mirror.Copies = c.copies
		recreates := func(p api.Problem) bool { return strings.Contains(p.Advice, "srrctl mirror create disk --overwrite") }
		if problems := Problems(s); slices.ContainsFunc(problems, recreates) != c.want {
			t.Errorf("%s: %+v", name, problems)
		}
	}
}

// TestSetAsideAdvice: only an operator ends that state, so the advice names both commands.
func TestSetAsideAdvice(t *testing.T) {
	s := diskSnapshot()
	s.Services[1].Mirror.Copies[1].State = api.CopySetAside
	problems := Problems(s)
	for _, want := range []string{"srrctl mirror discard disk n2", "srrctl mirror accept disk n2"} {
		if !slices.ContainsFunc(problems, func(p api.Problem) bool { return strings.Contains(p.Advice, want) }) {
			t.Errorf("no problem advises %q: %+v", want, problems)
		}
	}
}

// TestRecoverySiteWithoutTheDisk: a node that lacks the service raises nothing for a stopped disk that can start nowhere.
func TestRecoverySiteWithoutTheDisk(t *testing.T) {
	s := diskSnapshot()
	disk := &s.Services[1]
	disk.Mirror = nil
	disk.Why = api.WhyStopped
	if len(newView(s).replicaProblems(disk)) != 1 {
		t.Error("want the outdated replica reported while another could start")
	}
	disk.Instances[0].Flags = []string{api.FlagOutOfDate}
	if got := newView(s).replicaProblems(disk); got != nil {
		t.Errorf("problems %+v, want none", got)
	}
}

func TestIncompleteRestoreAdvisesToRepeatIt(t *testing.T) {
	s := diskSnapshot()
	s.Services[1].Mirror.RestoringNode = "n2"
	const want = "on n2: srrctl mirror restore disk"
	if problems := Problems(s); !slices.ContainsFunc(problems, func(p api.Problem) bool { return strings.Contains(p.Advice, want) }) {
		t.Errorf("no problem advises %q: %+v", want, problems)
	}
}
