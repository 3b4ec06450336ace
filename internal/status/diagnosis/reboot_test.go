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
