package api

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/service"
)

func TestCopyWords(t *testing.T) {
	for want, c := range map[string]MirrorCopy{
		"good":                          {State: CopyGood, ToCopyBytes: 7, CopiedBytes: 7},
		"out of date":                   {State: CopyOutOfDate, ToCopyBytes: 7},
		"catching up":                   {State: CopyCatchingUp},
		"catching up 0 %":               {State: CopyCatchingUp, ToCopyBytes: 1 << 40, CopiedBytes: 1 << 30},
		"catching up 42 %, 1 min left":  {State: CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 42, LeftSeconds: 59.4},
		"catching up 42 %, 12 s left":   {State: CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 42, LeftSeconds: 11.2},
		"catching up 1 %, 119 min left": {State: CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 1, LeftSeconds: 119 * 60},
		"catching up 1 %, 28 h left":    {State: CopyCatchingUp, ToCopyBytes: 100, CopiedBytes: 1, LeftSeconds: 1e5},
	} {
		if got := c.Summary(); got != want {
			t.Errorf("%+v: %q, want %q", c, got, want)
		}
	}
}

// diskSnapshot is the group web as n1 sees it, which runs it: a disk and what uses it. The copy on n2 catches up.
func diskSnapshot() *Snapshot {
	instances := func() []Instance {
		return []Instance{
			{RouterID: 1, Node: "n1", State: "active/started", Hold: Held},
			{RouterID: 2, Node: "n2", State: "active/stopped", Flags: []string{FlagOutOfDate}},
		}
	}
	return &Snapshot{
		RouterID: 1, Node: "n1", Medium: Medium{State: MediumUp}, Gate: Gate{State: GateOpen},
		Nodes: []Node{{RouterID: 1, Name: "n1", Self: true, State: NodeUp}, {RouterID: 2, Name: "n2", State: NodeUp}, {RouterID: 3, Name: "n3", State: NodeUp}},
		Units: []Unit{{Name: "web", Group: true, Members: []string{"apache", "disk"}, Eligible: 2}},
		Services: []Service{
			{Name: "apache", Group: "web", Local: true, Critical: true, Instances: instances()},
			{Name: "disk", Group: "web", Local: true, Critical: true, Instances: instances(), Mirror: &Mirror{Holder: true, Copies: []MirrorCopy{
				{Node: "n1", State: CopyGood},
				{Node: "n2", State: CopyCatchingUp, Since: time.Unix(1000, 0), ToCopyBytes: 100, CopiedBytes: 42, LeftSeconds: 60},
			}}},
		},
	}
}

// TestMoveWaitsForCopy: nothing is moved to a node whose copy lacks something. Who knows says for how
// long, and who does not says who knows.
func TestMoveWaitsForCopy(t *testing.T) {
	web := service.Unit{Name: "web", Group: true}
	other := func(s *Snapshot) {
		s.Services[1].Mirror.Holder, s.Services[1].Mirror.Copies[1] = false, MirrorCopy{Node: "n2", State: CopyOutOfDate}
	}
	for name, c := range map[string]struct {
		command      Command
		change       func(*Snapshot)
		text, advice string
	}{
		"to a copy that catches up":   {Command{Verb: Move, Unit: web, Node: 2}, nil, "the replica of disk on n2 is catching up 42 %, 1 min left", "srrctl mirror wait disk n2"},
		"to a good one":               {Command{Verb: Move, Unit: web, Node: 1}, nil, "", ""},
		"another group":               {Command{Verb: Move, Unit: service.Unit{Name: "x", Group: true}, Node: 2}, nil, "", ""},
		"no move":                     {Command{Verb: Stop, Unit: web}, nil, "", ""},
		"who does not have the disk":  {Command{Verb: Move, Unit: web, Node: 2}, other, "on n2 is out of date", "n1 is the primary"},
		"start, which is a move here": {Command{Verb: Start, Unit: web}, func(s *Snapshot) { other(s); s.Node, s.RouterID = "n2", 2 }, "on n2 is out of date", "n1 is the primary"},
		"start, which ends a stop": {Command{Verb: Start, Unit: web}, func(s *Snapshot) {
			s.Node, s.RouterID, s.Units[0].Intent = "n2", 2, &Intent{Kind: IntentStopped}
		}, "", ""},
		"nobody has the disk": {Command{Verb: Move, Unit: web, Node: 2}, func(s *Snapshot) {
			other(s)
			s.Services[1].Instances[0].State, s.Services[1].Instances[0].Hold = "active/stopped", Released
		}, "out of date", "srrctl explain disk"},
	} {
		s := diskSnapshot()
		if c.change != nil {
			c.change(s)
		}
		err := s.refuseOld(&c.command)
		r, refused := errors.AsType[*Refusal](err)
		if refused != (c.text != "") || refused && (!strings.Contains(r.Text, c.text) || !strings.Contains(r.Advice, c.advice)) {
			t.Errorf("%s: %+v", name, err)
		}
	}
}

// TestCopyProblems: each node says what it knows of copies that are missing, old, or that nobody uses.
func TestCopyProblems(t *testing.T) {
	const progress = "disk: only one replica is up to date; that of n2 is catching up 42 %, 1 min left"
	for name, c := range map[string]struct {
		change func(*Snapshot, *Service)
		want   []string
	}{
		"one catches up": {func(*Snapshot, *Service) {}, []string{progress}},
		"all are good":   {func(_ *Snapshot, d *Service) { d.Mirror.Copies[1].State = CopyGood }, nil},
		"one of three is lost": {func(_ *Snapshot, d *Service) {
			d.Mirror.Copies[1].State = CopyGood
			d.Mirror.Copies = append(d.Mirror.Copies, MirrorCopy{Node: "n4", State: CopyOutOfDate})
		}, []string{"disk: 2 of 3 replicas are up to date; that of n4 is out of date"}},
		"a node with a copy lacks the service": {func(_ *Snapshot, d *Service) {
			d.Mirror.Copies = []MirrorCopy{{Node: "n1", State: CopyGood}, {Node: "n2", State: CopyGood}, {Node: "n3", State: CopyGood}}
		}, []string{"disk: n3 has a replica, but the service is not configured there, so that replica is not kept up to date"}},
		"a node with the service lacks a copy": {func(_ *Snapshot, d *Service) { d.Mirror.Copies = d.Mirror.Copies[:1] }, []string{"disk: no replica on n2, so it cannot run there"}},
		"this node has no copy":                {func(_ *Snapshot, d *Service) { d.Mirror = nil }, []string{"disk: no up-to-date replica of the disk on n2"}},
		"on one node only": {func(s *Snapshot, d *Service) {
			d.Mirror.Copies, d.Instances = nil, d.Instances[:1]
		}, []string{"disk: configured on n1 only: a mirrored disk needs a second node"}},
	} {
		s := diskSnapshot()
		s.Services[0].Instances[1].Flags = nil
		s.Alarms = []Alarm{{Severity: Warning, Code: "copies", Service: "disk", Text: "the alarm of the holder"}}
		c.change(s, &s.Services[1])
		var got []string
		for _, p := range s.Problems() {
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
