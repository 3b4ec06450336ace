package fencing

import (
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/daemon/quorum"
	"srr/internal/daemon/subsystem"
	"srr/internal/fenceagent"
	"srr/internal/lease"
)

// TestContradictedDeviceIsNotUsed: a device that says "off" for a running node would prove anything.
func TestContradictedDeviceIsNotUsed(t *testing.T) {
	f := New(subsystem.Host{}, quorum.New(subsystem.Host{}, quorum.Options{}))
	d := &device{agent: &fenceagent.Agent{}, peer: lease.PeerLost, offWhileUp: 2}
	d.Node, d.status.Verification, f.devices = "n2", lease.Verified, []*device{d}
	f.publish()
	if f.runner.inputs.Load().peers["n2"] == lease.PeerLost || !strings.Contains(d.problem(), "another host") {
		t.Errorf("it is used, and its problem is %q", d.problem())
	}
	d.notePower(1, fenceagent.On)
	f.publish()
	if f.runner.inputs.Load().peers["n2"] != lease.PeerLost || d.problem() != "" {
		t.Errorf(`after an "on" it is not used, and its problem is %q`, d.problem())
	}
}

func TestHostID(t *testing.T) {
	read := func(dir string) uint64 {
		id, err := readHostID(dir)
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	dir := t.TempDir()
	if id := read(dir); id != read(dir) || id == read(t.TempDir()) {
		t.Error("the ID must change with the state directory, and only then")
	}
}

func TestConsequencesWarnOfQuorumLoss(t *testing.T) {
	s := &api.Snapshot{Quorum: &api.Quorum{Voters: []api.Voter{{Name: "n1"}, {Name: "n2"}, {Name: "pi", Fault: "does not answer"}}}}
	if text := strings.Join(consequences(s, "n2"), "\n"); !strings.Contains(text, "loses its quorum") {
		t.Error(text)
	}
}
