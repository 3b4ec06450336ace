package shared

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/base/subnet"
	"srr/internal/sharedconfig/history"
)

// threeVoters is seen by n1. The mirror disk is on n1 and n2, and web is on n2 and n3.
func threeVoters() *situation {
	x := &situation{
		interfaces: subnet.Host{},
		self:       "n1", direct: true, trust: &history.Trust{Voters: []string{"n1", "n2", "n3"}}, reachable: []string{"n1", "n2", "n3"},
		docs: map[string]string{
			"service/disk": "services:\n  disk: {nodes: [n1, n2], mirror: {device: /dev/a, mount: /a}}\n",
			"service/web":  "services:\n  web: {nodes: [n2, n3], per-node: {n2: {preference: 7}}}\n",
		},
		snapshot: &api.Snapshot{
			Quorum:   &api.Quorum{Set: 1, Reached: true, Voters: []api.Voter{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}},
			Services: []api.Service{{Name: "disk", Mirror: &api.Mirror{Copies: []api.MirrorCopy{{Node: "n1", State: api.CopyGood}, {Node: "n2", State: api.CopyGood}}}}},
		},
	}
	x.inspector = inspector{}
	x.readRecord = func(string) *api.Mirror { return nil }
	x.mayHave = noDocumentsOf
	for n := range byte(3) {
		x.trust.Members = append(x.trust.Members, serverAt(n+1))
	}
	return x
}

func serverAt(n byte) history.Member {
	a := netip.AddrFrom4([4]byte{192, 0, 2, n})
	return history.Member{Name: fmt.Sprint("n", n), RouterID: routerid.FromAddr(a), Peer: netip.AddrPortFrom(a, 8446), Vote: netip.AddrPortFrom(a, 8444), TLSKey: []byte{n}}
}

func off(name string) func(*situation) {
	return func(x *situation) {
		x.reachable = slices.DeleteFunc(x.reachable, func(n string) bool { return n == name })
	}
}

func withSpare(x *situation) {
	x.trust.Members, x.reachable = append(x.trust.Members, serverAt(4)), append(x.reachable, "n4")
}

func ownReplicaStale(x *situation) { x.snapshot.Services[0].Mirror.Copies[0].State = api.CopyOutOfDate }

// replacingN2 has begun to replace the running n2 by n4.
func replacingN2(x *situation) {
	p, _ := x.plan(&api.SharedChange{Do: api.SharedReplaceNode, Node: "n2", New: "n4=192.0.2.4"})
	x.trust, x.docs = p.change.Trust, p.edited()
}

// drainingN2 continues replacingN2 up to the drain.
func drainingN2(x *situation) {
	x.trust.Steps = x.trust.Steps[slices.IndexFunc(x.trust.Steps, func(s history.Step) bool { return s.Kind == stepDrain }):]
}

// outcome describes a plan that has passed the guard.
func outcome(p *plan, err error) string {
	if err == nil && p.change != nil {
		_, err = p.guard(p.change)
	}
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		return "refused: " + refusal.Rule
	} else if err != nil {
		return err.Error()
	}
	var words []string
	if p.invite != "" {
		words = append(words, "token "+p.invite)
	}
	if p.change != nil {
		for _, m := range p.change.Revoked {
			words = append(words, "revoked "+m.Name)
		}
		for _, s := range p.change.Trust.Steps {
			words = append(words, s.Kind+" "+s.Node)
		}
	}
	return strings.Join(words, ", ")
}

func TestPlanMembers(t *testing.T) {
	add := func(seat string) api.SharedChange { return api.SharedChange{Do: api.SharedAddNode, New: seat} }
	replace := func(old, seat string) api.SharedChange {
		return api.SharedChange{Do: api.SharedReplaceNode, Node: old, New: seat}
	}
	remove := func(name string, down ...string) api.SharedChange {
		return api.SharedChange{Do: api.SharedRemoveNode, Node: name, Down: down}
	}
	for name, c := range map[string]struct {
		given   given
		command api.SharedChange
		want    string
	}{
		"add":                             {nil, add("n4=192.0.2.4"), "token n4"},
		"remove itself, with a full disk": {given{off("n1")}, remove("n1"), "refused: disk"},
		"add a replica":                   {nil, api.SharedChange{Do: api.SharedAddNode, New: "n4=192.0.2.4", Replicas: map[string]string{"disk": "/dev/b"}}, "token n4, join n4, replica n4, resync n4"},
		"replica of no mirror":            {nil, api.SharedChange{Do: api.SharedAddNode, New: "n4=192.0.2.4", Replicas: map[string]string{"web": "/dev/b"}}, "refused: replica"},
		"add a member again":              {nil, add("n2=192.0.2.2"), ""},
		"name in use":                     {nil, add("n2=192.0.2.9"), "refused: member"},
		"OSPF takes the address":          {given{func(x *situation) { x.direct = false }}, add("n4=192.0.2.4"), "token n4"},
		"OSPF needs an ID":                {given{func(x *situation) { x.direct = false }}, add("n4=2001:db8::4"), "refused: member"},
		"one at a time":                   {given{replacingN2}, add("n5=192.0.2.5"), "refused: busy"},

		"reinstall":                   {given{off("n2")}, replace("n2", ""), "token n2, revoked n2, join n2, vote n2, drop n2, replica n2, resync n2"},
		"replace a dead node":         {given{off("n2")}, replace("n2", "n4=192.0.2.2"), "token n4, revoked n2, join n4, vote n4, drop n2, replica n4, resync n4"},
		"dead, with the last replica": {given{off("n2"), ownReplicaStale}, replace("n2", ""), "refused: last-replica"},
		"that, keeping it": {
			given{off("n2"), ownReplicaStale},
			api.SharedChange{Do: api.SharedReplaceNode, Node: "n2", KeepDevices: true},
			"token n2, revoked n2, join n2, vote n2, drop n2, replica n2, resync n2",
		},
		"live, with the last replica":  {given{ownReplicaStale}, replace("n2", "n4=192.0.2.4"), "token n4, join n4, replica n4, resync n4, drain n2, drop n2, vote n4, revoke n2"},
		"a vacancy at another address": {given{off("n2"), func(x *situation) { x.trust.Members[1].TLSKey = nil }}, replace("n2", "n2=192.0.2.12"), "token n2"},
		"name of a live node":          {nil, replace("n2", ""), "refused: member"},
		"address of a live one":        {nil, replace("n2", "n4=192.0.2.2"), "refused: member"},
		"replace a live node":          {nil, replace("n2", "n4=192.0.2.4"), "token n4, join n4, replica n4, resync n4, drain n2, drop n2, vote n4, revoke n2"},
		"repeat that":                  {given{replacingN2}, replace("n2", "n4=192.0.2.4"), "token n4"},
		"replace the successor":        {given{replacingN2}, replace("n4", "n5=192.0.2.5"), "token n5, join n5, vote n5, drop n4, replica n5, resync n5, drain n2, drop n2, revoke n2"},
		"remove the successor":         {given{replacingN2}, remove("n4"), "drop n4"},
		"that, after the drain":        {given{replacingN2, drainingN2}, remove("n4"), "undrain n2, drop n4"},

		"remove":            {given{withSpare}, remove("n2"), "drain n2, drop n2, vote n4, revoke n2"},
		"unreachable":       {given{off("n2")}, remove("n2"), "refused: down"},
		"down":              {given{off("n2")}, remove("n2", "n2"), "revoked n2, drop n2"},
		"loses quorum":      {given{off("n3")}, remove("n2"), "refused: quorum"},
		"last replica":      {given{ownReplicaStale}, remove("n2"), "refused: last-replica"},
		"unknown replicas":  {given{off("n2"), func(x *situation) { x.snapshot.Services = nil }}, remove("n2", "n2"), "refused: last-replica"},
		"last node":         {given{func(x *situation) { x.docs["service/web"] = "services: {web: {nodes: [n3]}}\n" }}, remove("n3"), "refused: last-node"},
		"compromised":       {given{off("n3"), ownReplicaStale}, api.SharedChange{Do: api.SharedRemoveNode, Node: "n2", Compromised: true}, "revoked n2, drop n2"},
		"compromised, self": {nil, api.SharedChange{Do: api.SharedRemoveNode, Node: "n1", Compromised: true}, "refused: member"},
	} {
		x := threeVoters()
		for _, change := range c.given {
			change(x)
		}
		if got := outcome(x.plan(&c.command)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestSuccessorInheritsValues(t *testing.T) {
	x := threeVoters()
	off("n2")(x)
	p, err := x.plan(&api.SharedChange{Do: api.SharedReplaceNode, Node: "n2", New: "n4=192.0.2.4"})
	if want := "services:\n  web: {nodes: [n3, n4], per-node: {n4: {preference: 7}}}\n"; err != nil || p.edited()["service/web"] != want {
		t.Errorf("%v, %v", p, err)
	}
}

func TestDecideStep(t *testing.T) {
	vote, drop := history.Step{Kind: stepVote, Node: "n4", Other: "n2"}, history.Step{Kind: stepDrop, Node: "n2", Service: "disk"}
	for name, c := range map[string]struct {
		given func(*situation)
		step  history.Step
		want  string
	}{
		"vote":            {nil, vote, "quorum replace n2 n4=192.0.2.4:8444"},
		"not responsible": {func(x *situation) { x.self = "n3" }, vote, ""},
		"no quorum":       {func(x *situation) { x.snapshot.Quorum.Reached = false }, vote, "operator: srrctl quorum recover n1 n2 n3"},
		"vote has passed": {func(x *situation) { x.snapshot.Quorum.Voters[1].Name = "n4" }, vote, "done"},
		"drop":            {nil, drop, "mirror remove disk n2"},
		"last replica":    {ownReplicaStale, drop, "operator: srrctl mirror accept disk n1"},
		"only replica": {
			func(x *situation) { m := x.snapshot.Services[0].Mirror; m.Copies = m.Copies[1:] },
			drop,
			"operator: srrctl mirror create disk --overwrite, and restore a backup",
		},
		"last replica is on this node": {
			func(x *situation) { ownReplicaStale(x); off("n1")(x); x.self = "n2" },
			drop,
			"operator: srrctl mirror accept disk n1",
		},
		"dropped": {func(x *situation) { x.snapshot.Services[0].Mirror.Copies[1].Node = "n4" }, drop, "done"},
		"add": {
			func(x *situation) { x.snapshot.Services[0].Mirror.Copies[1].Node = "n4" },
			history.Step{Kind: stepReplica, Node: "n2", Service: "disk"},
			"mirror add disk n2",
		},
		"undrain": {
			func(x *situation) { x.snapshot.Nodes = []api.Node{{Name: "n1", Flags: []string{api.FlagDrained}}} },
			history.Step{Kind: stepUndrain, Node: "n1"},
			"undrain",
		},
		"undrained":   {func(x *situation) { x.snapshot.Nodes = []api.Node{{Name: "n1"}} }, history.Step{Kind: stepUndrain, Node: "n1"}, "done"},
		"resync runs": {func(x *situation) { x.snapshot.Services[0].Mirror.Copies[1].State = api.CopyCatchingUp }, history.Step{Kind: stepResync, Node: "n2", Service: "disk"}, ""},
		"resynced":    {nil, history.Step{Kind: stepResync, Node: "n2", Service: "disk"}, "done"},
	} {
		x, got := threeVoters(), ""
		withSpare(x)
		if c.given != nil {
			c.given(x)
		}
		switch a := x.decide(c.step); {
		case a.voters != nil:
			got = a.voters.CommandLine()
		case a.mirror != nil:
			got = a.mirror.CommandLine()
		case a.verb != "":
			got = string(a.verb)
		case a.operator != "":
			got = "operator: " + a.operator[strings.Index(a.operator, "srrctl"):]
		case a.done:
			got = "done"
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFirstVoters(t *testing.T) {
	x := threeVoters()
	withSpare(x)
	x.trust.Voters, x.snapshot.Quorum = nil, nil
	for list, valid := range map[string]bool{"n4 n1 n2": true, "n1 n2": false, "n1 n2 n9": false, "n1 n1 n2": false} {
		if _, err := x.planVoters(voterList{hosts: strings.Fields(list)}); (err == nil) != valid {
			t.Errorf("%s: %v", list, err)
		}
	}
}

func TestOnlyVacanciesAreAdmitted(t *testing.T) {
	x := threeVoters()
	x.trust.Members[2].TLSKey = nil
	for n, admitted := range map[byte]bool{2: false, 3: true, 4: false} {
		if _, err := x.planAdmit(new(serverAt(n))); (err == nil) != admitted {
			t.Errorf("n%d: %v", n, err)
		}
	}
}

func TestTrustFollowsTheVoters(t *testing.T) {
	x := threeVoters()
	withSpare(x)
	if x.planIdle() != nil {
		t.Error("a change without a difference")
	}
	x.snapshot.Quorum.Voters[0].Name = "n4"
	if p := x.planIdle(); p == nil || !slices.Equal(p.change.Trust.Voters, []string{"n2", "n3", "n4"}) {
		t.Errorf("%+v", p)
	}
}

func TestLeavingServerHasTheCAKey(t *testing.T) {
	for _, c := range []api.SharedChange{{Do: api.SharedRemoveNode, Node: "n2"}, {Do: api.SharedReplaceNode, Node: "n2", New: "n5=192.0.2.5"}} {
		x := threeVoters()
		withSpare(x)
		if p, err := x.plan(&c); err != nil || !strings.Contains(strings.Join(p.warnings, " "), "srrctl ca rotate") {
			t.Errorf("%s does not advise a rotation: %v", c.Do, err)
		}
	}
}

// TestSingleVoter: quorum recover has left one voter, which was renumbered.
func TestSingleVoter(t *testing.T) {
	x := threeVoters()
	if got := x.regrowCommand(); got != "" {
		t.Errorf("three voters: %s", got)
	}
	x.snapshot.Quorum.Voters, x.trust.Member("n3").Renumbered = []api.Voter{{Name: "n3"}}, true
	if got := x.regrowCommand(); got != "srrctl quorum set n3 n1 n2" || x.relocation() != nil {
		t.Errorf("got %q and %+v", got, x.relocation())
	}
}
