package diagnosis

import (
	"testing"

	"srr/internal/api"
)

// TestMinorityAfterBoot: a server that boots in a partition has never heard the services of the other side.
func TestMinorityAfterBoot(t *testing.T) {
	s := &api.Snapshot{
		RouterID: 1, Node: "n1", Medium: api.Medium{State: api.MediumUp}, Gate: api.Gate{State: api.GateOpen},
		Nodes: []api.Node{
			{RouterID: 1, Name: "n1", Self: true, State: api.NodeUp, Flags: []string{api.FlagNoQuorum}},
			{RouterID: 2, Name: "n2", State: api.NodeDown, Source: api.SourceNotHeard},
		},
		Services: []api.Service{{Name: "db", Local: true, Instances: []api.Instance{
			{RouterID: 1, Node: "n1", State: "active/stopped", Flags: []string{api.FlagStrict}},
		}}},
	}
	if got := Locate(s, &s.Services[0]); got.Why != api.WhyNoQuorum {
		t.Errorf("db is %s (%s), want %q", got.Runs, got.Why, api.WhyNoQuorum)
	}
}
