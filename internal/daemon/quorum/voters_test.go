package quorum

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/internal/node"

	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/lease"
)

func voter(node, address string, state byte) lease.Member {
	return lease.Member{Node: node, Address: netip.MustParseAddrPort(address), StorageID: lease.StorageID{state}}
}

// TestNextVoters: a remaining voter keeps its storage ID; one that is replaced by itself does not.
func TestNextVoters(t *testing.T) {
	now := lease.Set{Version: 3, Members: []lease.Member{voter("n1", "10.0.0.1:8444", 1), voter("n2", "10.0.0.2:8444", 2), voter("pi", "10.0.0.3:8444", 3)}}
	file := []lease.Member{voter("x", "10.0.0.9:8444", 0)}
	for _, c := range [][2]string{
		{"pi pi", "n1:1 n2:2 pi:0"},
		{"pi x", "n1:1 n2:2 x:0"},
		{"pi y=10.0.0.8", "n1:1 n2:2 y:0"},
		{"pi pi=10.0.0.8:9000", "n1:1 n2:2 pi:0"},
		{"pi y", "the address of y is not known: specify y=ADDRESS"},
		{"pi n1", "n1 votes already"},
		{"y x", "y is not a voter; the voters are n1, n2, pi"},
		{"pi y=0.0.0.0", "y=0.0.0.0: 0.0.0.0 is not a usable node address"},
		{"=n1 n2 x", "n1:1 n2:2 x:0"},
		{"=n1=10.0.0.1 n2=10.0.0.7 x", "n1:1 n2:0 x:0"},
	} {
		change := api.VoterChange{}
		if all, set := strings.CutPrefix(c[0], "="); set {
			change.Voters = strings.Fields(all)
		} else {
			change.Old, change.New, _ = strings.Cut(c[0], " ")
		}
		next, err := nextVoters(&now, file, &change)
		got := ""
		for _, m := range next {
			got += fmt.Sprintf(" %s:%d", m.Node, m.StorageID[0])
		}
		if err != nil {
			got = err.Error()
		}
		if strings.TrimSpace(got) != c[1] {
			t.Errorf("%s: %q, want %q", c[0], got, c[1])
		}
	}
	if _, err := nextVoters(&lease.Set{Members: file}, file, &api.VoterChange{Old: "x", New: "x"}); err == nil {
		t.Error("voters are changed that were never founded")
	}
}

func TestOtherVoters(t *testing.T) {
	file := []lease.Member{voter("n1", "10.0.0.1:8444", 0), voter("pi", "10.0.0.3:8444", 0)}
	set := lease.Set{Version: 2, Members: []lease.Member{voter("n1", "10.0.0.1:8444", 1), voter("x", "10.0.0.4:8444", 3)}}
	want := "pi at 10.0.0.3:8444 is in srr.yaml and does not vote|x at 10.0.0.4:8444 votes and is not in srr.yaml"
	if got := strings.Join(voterDifferences(file, &set, "srr.yaml"), "|"); got != want {
		t.Error(got)
	}
	set.Version = 0
	if voterDifferences(file, &set, "srr.yaml") != nil {
		t.Error("a file differs from voters that do not exist")
	}
}

// TestLeaseViews: a group is strict if one of its members is, and the holder is taken from the most reliable source.
func TestLeaseViews(t *testing.T) {
	strict, now := []string{api.FlagStrict}, clock.SinceBoot()
	s := &api.Snapshot{
		RouterID: 2, Node: "n2",
		Units: []api.Unit{{Name: "db", Group: true}, {Name: "ledger"}, {Name: "web"}},
		Services: []api.Service{
			{Name: "disk", Group: "db", Instances: []api.Instance{{RouterID: 1, Node: "n1", Epoch: 4}}},
			{Name: "sql", Group: "db", Instances: []api.Instance{{RouterID: 1, Node: "n1", Epoch: 3, Flags: strict}}},
			{Name: "ledger", Instances: []api.Instance{
				{RouterID: 1, Node: "n1", Epoch: 7, LastKnown: time.Now(), Flags: strict},
				{RouterID: 2, Node: "n2", State: "active/starting", Pending: &api.Pending{Action: "n1's lease, 4 s left"}, Flags: strict},
			}},
			{Name: "web", Instances: []api.Instance{{RouterID: 1, Node: "n1"}}},
		},
	}
	got := leaseViews(node.Now{Boot: now, Wall: time.Now()}, s.Node, strictUnits(s), map[string]lease.Status{"ledger": {Holder: "n1", Free: now + time.Minute}})
	if len(got) != 2 || got[0].Unit != "group/db" || got[0].Holder != "n1" || !got[0].Until.IsZero() {
		t.Errorf("%+v", got)
	}
	if l := got[1]; l.Holder != "n1" || time.Until(l.Until) < 50*time.Second || l.Waits != "n1's lease, 4 s left" {
		t.Errorf("%+v", l)
	}
}

func TestLeaseViewNamesTheStartAction(t *testing.T) {
	starting := api.Instance{RouterID: 1, State: "active/starting", Pending: &api.Pending{Action: "primitive start", Primitive: "start"}}
	l, _ := leaseView(&api.Snapshot{RouterID: 1}, "ledger", []*api.Service{{Instances: []api.Instance{starting}}})
	if want := "the start action"; l.Waits != want {
		t.Errorf("the lease waits for %q, want %q", l.Waits, want)
	}
}
