package shared

import (
	"testing"

	"srr/internal/api"
	"srr/internal/sharedconfig/history"
)

// silent makes a voter fail, whether or not it replicates the history.
func silent(name string) func(*situation) {
	return func(x *situation) {
		for i := range x.snapshot.Quorum.Voters {
			if v := &x.snapshot.Quorum.Voters[i]; v.Name == name {
				v.Fault = "does not answer"
			}
		}
	}
}

func TestRevocationWaits(t *testing.T) {
	noStrict := func(x *situation) { delete(x.docs, "service/disk") }
	noSet := func(x *situation) { x.snapshot.Quorum.Set = 0 }
	noVoter := func(x *situation) { x.snapshot.Quorum = nil }
	voteHasPassed := func(x *situation) { x.snapshot.Quorum.Voters[2].Name = "n4" }
	undrained := func(x *situation) { x.snapshot.Nodes = []api.Node{{Name: "n3", State: api.NodeUp}} }
	drained := func(x *situation) {
		x.snapshot.Nodes = []api.Node{{Name: "n3", State: api.NodeUp, Flags: []string{api.FlagDrained}}}
	}
	hasService := func(x *situation) {
		x.snapshot.Services[0].Instances = []api.Instance{{Node: "n3", State: "active/started"}}
	}
	for name, c := range map[string]struct {
		given given
		waits bool
	}{
		"all voters respond":               {given{drained}, false},
		"another voter fails":              {given{silent("n2")}, true},
		"only the commit has noticed that": {given{off("n2")}, true},
		"no strict service":                {given{silent("n2"), noStrict}, false},
		"its vote has passed on":           {given{silent("n2"), voteHasPassed}, false},
		"it is off itself":                 {given{silent("n3"), off("n3")}, false},
		"both are off":                     {given{silent("n2"), silent("n3")}, true},
		"this srrd has just started":       {given{noSet, silent("n2"), silent("n3")}, true},
		"its voter has not started":        {given{noVoter}, true},
		"the quorum has never formed":      {given{noSet, silent("n2")}, false},
		"it was undrained":                 {given{undrained}, true},
		"a service has returned":           {given{drained, hasService}, true},
	} {
		x := threeVoters()
		leavingN3(x)
		for _, prepare := range c.given {
			prepare(x)
		}
		if a := x.decide(x.trust.Steps[0]); a.done == c.waits {
			t.Errorf("%s: got %+v, want it to wait: %t", name, a, c.waits)
		}
	}
}

func TestDrainNeedsNoVoteThatPassesOn(t *testing.T) {
	x := threeVoters()
	x.trust.Steps = departure(x.trust.Member("n3"), "", nil, []history.Step{{Kind: stepVote, Node: "n4", Other: "n3"}})
	silent("n2")(x)
	if why := x.whyVoteIsNeeded(x.trust.Steps[0]); why != "" {
		t.Errorf("the drain waits because %s, want it to end", why)
	}
}

func TestCanceledRemovalRestoresReplicas(t *testing.T) {
	for finishedSteps, want := range []string{"", "replica n2, resync n2", "replica n2, resync n2", "replica n2, resync n2"} {
		x := threeVoters()
		withSpare(x)
		p, err := x.plan(&api.SharedChange{Do: api.SharedRemoveNode, Node: "n2"})
		if err != nil {
			t.Fatal(err)
		}
		x.trust.Steps = p.change.Trust.Steps[finishedSteps:]
		if got := outcome(x.planCanceled("n2"), nil); got != want {
			t.Errorf("canceled at %q: got %q, want %q", describeStep(x.trust.Steps[0]), got, want)
		}
	}
}
