package diagnosis_test

import (
	"testing"

	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

func TestReplicaIsNeeded(t *testing.T) {
	for name, c := range map[string]struct {
		state string // of the replica on n2
		flags []string
		ahead []string
		want  bool
	}{
		"the other one is up to date":                       {state: api.CopyGood},
		"it is in a resync":                                 {state: api.CopyCatchingUp, want: true},
		"its node has not learned of the end of the resync": {state: api.CopyGood, flags: []string{api.FlagOutOfDate}, want: true},
		"its node reboots first":                            {state: api.CopyGood, ahead: []string{"n2"}, want: true},
	} {
		disk := api.Service{Name: "disk", Instances: []api.Instance{{RouterID: 2, Node: "n2", Flags: c.flags}}}
		disk.Mirror = &api.Mirror{Copies: []api.MirrorCopy{{Node: "n1", State: api.CopyGood}, {Node: "n2", State: c.state}}}
		s := &api.Snapshot{Medium: api.Medium{State: api.MediumUp}, Services: []api.Service{disk}}
		if why := diagnosis.WhyNeeded(s, "n1", c.ahead); (why != "") != c.want {
			t.Errorf("%s: WhyNeeded() = %q, want a reason: %t", name, why, c.want)
		}
	}
}

func TestStandbyIsAwaited(t *testing.T) {
	for name, c := range map[string]struct {
		state  string // of n2
		flags  []string
		offers bool
		want   bool
	}{
		"it is ready":                       {state: api.NodeUp, offers: true},
		"it is down":                        {state: api.NodeDown, offers: true, want: true},
		"it is up, and waits for a router":  {state: api.NodeUp, flags: []string{api.FlagJoinGate}, offers: true, want: true},
		"it is drained":                     {state: api.NodeUp, flags: []string{api.FlagDrained}, offers: true},
		"it is down, and lacks the service": {state: api.NodeDown},
	} {
		web := api.Service{Name: "web", Instances: []api.Instance{{RouterID: 1, Node: "n1", State: "active/started"}}}
		if c.offers {
			web.Instances = append(web.Instances, api.Instance{RouterID: 2, Node: "n2", State: "active/stopped"})
		}
		s := &api.Snapshot{Services: []api.Service{web}}
		s.Nodes = []api.Node{{RouterID: 1, Name: "n1", State: api.NodeUp}, {RouterID: 2, Name: "n2", State: c.state, Flags: c.flags}}
		if why := diagnosis.AwaitedStandby(s, "n1"); (why != "") != c.want {
			t.Errorf("%s: AwaitedStandby() = %q, want a reason: %t", name, why, c.want)
		}
	}
}
