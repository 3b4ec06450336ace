package status

import (
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/mirror"
	"srr/internal/node"
	"srr/internal/node/selection"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// TestDisk: the primary shows the live state of each replica, and other nodes show the voters' record.
func TestDisk(t *testing.T) {
	r := mirror.Record{Mirror: "m", Size: 1 << 30, Copies: []mirror.Replica{
		{Node: "n1", Good: true, Since: 5}, {Node: "n2", Since: 1000}, {Node: "n3", New: true}, {Node: "n4", Since: 7, Aside: true},
	}}
	live := []mirror.ReplicaState{
		{Copy: r.Copies[0]}, {Copy: r.Copies[1], Joining: true, Done: 42, Total: 100, Missed: 90, Left: time.Minute}, {Copy: r.Copies[2], Problem: "refused"}, {Copy: r.Copies[3]},
	}
	for name, c := range map[string]struct {
		disk *Disk
		want string
	}{
		"no disk":       {nil, ""},
		"not heard":     {&Disk{}, "[] unheard"},
		"never created": {&Disk{Heard: true}, "[]"},
		"another node":  {&Disk{Heard: true, Data: r.String(), Problem: "no disk"}, "[U___] good, out of date: no disk, incomplete, set aside"},
		"its holder":    {&Disk{Heard: true, Data: r.String(), Copies: live}, "[U___] holder good, catching up 42 %, 1 min left, incomplete: refused, set aside"},
	} {
		if got := wordsOf(c.disk.View("n2")); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	if m := (&Disk{Heard: true, Data: r.String(), Copies: live}).View("n2"); !m.Copies[0].Since.IsZero() || m.Copies[1].Since.Unix() != 1000 || m.Copies[1].MissedBytes != 90 || m.SizeBytes != 1<<30 {
		t.Errorf("%+v", m)
	}
}

func wordsOf(m *api.Mirror) string {
	if m == nil {
		return ""
	}
	var copies []string
	for i := range m.Copies {
		words := m.Copies[i].Summary()
		if p := m.Copies[i].Problem; p != "" {
			words += ": " + p
		}
		copies = append(copies, words)
	}
	out := m.Marks()
	for word, is := range map[string]bool{" holder": m.Holder, " unheard": m.Unheard} {
		if is {
			out += word
		}
	}
	return strings.TrimSpace(out + " " + strings.Join(copies, ", "))
}

// TestExplainOldCopy: a node that waits for a lost one reports that first, with the remedy for a permanent loss.
func TestExplainOldCopy(t *testing.T) {
	const waits = "waits for n1: the replica of n2 has been outdated since 14:02"
	disk := service.Unit{Name: "disk"}
	s := api.Snapshot{
		RouterID: 2, Node: "n2", Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateOpen},
		Nodes: []api.Node{{RouterID: 1, Name: "n1", State: api.NodeDown}, {RouterID: 2, Name: "n2", Self: true, State: api.NodeUp}},
		Units: []api.Unit{{Name: "disk", Members: []string{"disk"}}},
		Services: []api.Service{{Name: "disk", Local: true, Instances: []api.Instance{
			{RouterID: 1, Node: "n1", State: "active/started", Hold: api.Released, LastKnown: time.Unix(1, 0)},
			{RouterID: 2, Node: "n2", State: "active/stopped", Hold: api.Released, Lacks: waits},
		}, Mirror: &api.Mirror{Copies: []api.MirrorCopy{{Node: "n1", State: api.CopyGood}, {Node: "n2", State: api.CopyOutOfDate}}}}},
	}
	standing := func(id routerid.ID, bar selection.Bar) node.RankedCandidate {
		return node.RankedCandidate{Candidate: selection.Candidate{Node: id, Bar: bar}}
	}
	v := Explain(s, node.Explanation{Unit: disk, Here: "disk " + waits, Candidates: []node.RankedCandidate{standing(1, selection.BarUnreachable), standing(2, selection.BarOutOfDate)}})
	if v.Verdict != "disk runs nowhere: disk "+waits {
		t.Errorf("verdict %q", v.Verdict)
	}
	if got := strings.Join(v.Candidates[1].WhyNot, "; "); got != "disk "+waits {
		t.Errorf("n2 may not: %q", got)
	}
	if got := strings.Join(v.Changes, "; "); got != "if n1 is permanently lost, to continue from the out-of-date replica of n2: srrctl mirror accept disk n2" {
		t.Errorf("changes: %q", got)
	}
	if p := diagnosis.Problems(&s)[0]; p.Text != "runs nowhere: disk "+waits {
		t.Errorf("status: %+v", p)
	}
}

// TestRestoredReplicaIsNotGood: the record still calls a restored replica good, and its node knows better.
func TestRestoredReplicaIsNotGood(t *testing.T) {
	r := mirror.Record{Mirror: "m", Size: 1 << 30, Copies: []mirror.Replica{{Node: "n1", Good: true}, {Node: "n2", Good: true}}}
	for code, want := range map[mirror.FaultCode]string{mirror.FaultStale: "[U_]", mirror.FaultOther: "[UU]"} {
		d := Disk{Heard: true, Data: r.String(), Problem: "unusable", ProblemCode: code}
		if got := d.View("n2").Marks(); got != want {
			t.Errorf("%s: %s, want %s", code, got, want)
		}
	}
}

// TestPolledProgress: on a standby the voters say which replicas are good, and a poll adds the progress.
func TestPolledProgress(t *testing.T) {
	n1, n2 := mirror.Replica{Node: "n1", ID: "a", Good: true}, mirror.Replica{Node: "n2", ID: "b", Since: 1000}
	good, replaced, failedAgain := n2, n2, n2
	good.Good, replaced.ID, failedAgain.Since = true, "c", 2000
	resyncing := mirror.ReplicaState{Copy: n2, Joining: true, Done: 42, Total: 100, Left: time.Minute}
	complete := mirror.ReplicaState{Copy: good, Done: 100, Total: 100}
	for name, c := range map[string]struct {
		recorded mirror.Replica
		polled   mirror.ReplicaState
		want     string
	}{
		"in a resync":         {n2, resyncing, "[U_] good, catching up 42 %, 1 min left"},
		"the record is ahead": {good, resyncing, "[UU] good, good"},
		"the poll is ahead":   {n2, complete, "[U_] good, catching up 100 %"},
		"it was replaced":     {replaced, resyncing, "[U_] good, out of date"},
		"it has failed since": {failedAgain, complete, "[U_] good, out of date"},
	} {
		r := mirror.Record{Mirror: "m", Copies: []mirror.Replica{n1, c.recorded}}
		d := Disk{Heard: true, Data: r.String(), Primary: "n1", Copies: []mirror.ReplicaState{{Copy: n1}, c.polled}}
		if got := wordsOf(d.View("n2")); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestVerificationView(t *testing.T) {
	const size = 1 << 30
	saved, running := mirror.Verify{Began: 100, Next: size / 10, To: size}, mirror.Verify{Began: 100, Next: size / 2, To: size}
	ended := mirror.Verify{Began: 100, Ended: 200, Next: size, To: size, Repaired: 1, Differing: 2}
	for name, c := range map[string]struct {
		recorded mirror.Verify
		polled   *mirror.VerifyState
		want     string
		next     bool
	}{
		"never":               {mirror.Verify{Began: 100}, nil, "", true},
		"only the record":     {saved, nil, "running at 9 %", false},
		"polled":              {saved, &mirror.VerifyState{Verify: running, Left: time.Minute}, "running at 50 %, 1 min left", false},
		"paused":              {saved, &mirror.VerifyState{Verify: running, Paused: "n2 is not connected"}, "paused at 50 % (n2 is not connected)", false},
		"the record is ahead": {ended, &mirror.VerifyState{Verify: running}, "complete, 1 GiB compared: 4 KiB repaired, 8 KiB differ", true},
		"stopped":             {mirror.Verify{Began: 100, Next: size / 2, To: size / 2}, nil, "stopped, 512 MiB compared: no differences", true},
	} {
		r := mirror.Record{Mirror: "m", Size: size, Copies: []mirror.Replica{{Node: "n1", Good: true}, {Node: "n2", Good: true}}, Verify: c.recorded}
		d := Disk{Heard: true, Data: r.String(), VerifyEvery: time.Hour}
		if c.polled != nil {
			d.Primary, d.Copies, d.Verify = "n1", []mirror.ReplicaState{}, *c.polled
		}
		m, got := d.View("n2"), ""
		if m.Verification != nil {
			got = m.Verification.Words()
		}
		if got != c.want || (m.NextVerification.Unix() == 3700) != c.next {
			t.Errorf("%s: %q, want %q; next at %v", name, got, c.want, m.NextVerification)
		}
	}
}

// TestDifferencesStand: starting or stopping another verification does not end the alarm.
func TestDifferencesStand(t *testing.T) {
	found := mirror.Verify{Began: 100, Ended: 200, Next: 1 << 20, To: 1 << 20, Differing: 2}
	r := mirror.Record{Mirror: "m", Size: 1 << 20, Copies: []mirror.Replica{{Node: "n1", Good: true}, {Node: "n2", Good: true}}, Verify: found}
	check := func(when string) {
		if text := (&Disk{Heard: true, Data: r.String()}).View("n1").Differences(); !strings.Contains(text, "8 KiB") {
			t.Errorf("%s: %q", when, text)
		}
	}
	if err := r.StartVerify(time.Unix(300, 0), ""); err != nil {
		t.Fatal(err)
	}
	check("running")
	r.StopVerify()
	check("stopped at its start")
}

// TestBothReplicasChanged: the record calls both good, and each node knows only of its own that it was changed.
func TestBothReplicasChanged(t *testing.T) {
	r := mirror.Record{Mirror: "m", Copies: []mirror.Replica{{Node: "n1", Good: true}, {Node: "n2", Good: true}}}
	r.Externalize(4<<20, mirror.SectorSize)
	for want, flags := range map[string][]string{"[_?]": {api.FlagOutOfDate}, "[_U]": nil} {
		d := Disk{Heard: true, Data: r.String(), Problem: "changed", ProblemCode: mirror.FaultStale}
		s := api.Snapshot{
			RouterID: 1, Node: "n1", Nodes: []api.Node{{RouterID: 1, Name: "n1", Self: true, State: api.NodeUp}, {RouterID: 2, Name: "n2", State: api.NodeUp}},
			Services: []api.Service{{Name: "disk", Mirror: d.View("n1"), Instances: []api.Instance{
				{RouterID: 1, Node: "n1", State: "active/stopped", Hold: api.Released, Flags: []string{api.FlagOutOfDate}},
				{RouterID: 2, Node: "n2", State: "active/stopped", Hold: api.Released, Flags: flags},
			}}},
		}
		markUnreachableReplicas(&s)
		advice := strings.Join(copyChanges(&s, service.Unit{Name: "disk"}), "\n")
		if got := s.Services[0].Mirror.Marks(); got != want || strings.Contains(advice, "srrctl mirror accept disk n1") != (flags != nil) {
			t.Errorf("%s, want %s; the advice is %q", got, want, advice)
		}
	}
}

// TestIncompleteRestoreIsNotOfferedForAcceptance: that command would be refused.
func TestIncompleteRestoreIsNotOfferedForAcceptance(t *testing.T) {
	m := &api.Mirror{RestoringNode: "n1", Copies: []api.MirrorCopy{{Node: "n1", State: api.CopySetAside}}}
	s := &api.Snapshot{Services: []api.Service{{Name: "disk", Mirror: m}}}
	const want = "to repeat an interrupted restore, on n1: srrctl mirror restore disk"
	if got := strings.Join(copyChanges(s, s.Services[0].Unit()), "; "); got != want {
		t.Errorf("the advice is %q, want %q", got, want)
	}
}
