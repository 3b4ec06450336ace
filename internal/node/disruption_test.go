package node_test

import (
	"testing"

	"srr/internal/medium"
	"srr/internal/node"
)

// An address fails over within milliseconds, and the new holder dates the outage only in its next snapshot.
func TestMissedChecksOutlastTheFailover(t *testing.T) {
	w, out := play("hosts n1 n2; checked; service vip ranked pref=n1:200; boot; run 20s")
	w.hosts["n1"].step(node.Report{}) // from which a node floods evidence
	w.command("check n1 vip down")
	w.command("run 10s")
	evidence := func() medium.InstanceEvidence { return w.hosts["n1"].core.Snapshot().Instances[0].Evidence }
	if !w.hosts["n2"].routes["vip"].Announced {
		t.Fatalf("want the address on n2:\n%s", out)
	}
	if evidence().MissedChecks == 0 {
		t.Errorf("n1 reports %+v, want missed checks while its check fails:\n%s", evidence(), out)
	}
	w.command("check n1 vip up")
	w.command("run 3s")
	if evidence().Disrupted {
		t.Error("n1 reports a disruption, want none after its check has passed")
	}
}
