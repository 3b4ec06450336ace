package fencing

import (
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon/quorum"
	"srr/internal/daemon/subsystem"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/fencing/fenceagent"
	"srr/internal/lease"
	"srr/internal/medium"
	"srr/internal/platform"
)

// TestContradictedDeviceIsNotUsed: a device that says "off" for a running node would prove anything.
func TestContradictedDeviceIsNotUsed(t *testing.T) {
	f := New(subsystem.Host{Platform: platform.Linux()}, quorum.New(subsystem.Host{Platform: platform.Linux()}, quorum.Options{}))
	d := &device{agents: fenceagent.Set{{}}, peer: lease.PeerLost, offWhileUp: 2}
	d.Node, d.status.Verification, f.devices = "n2", lease.Verified, []*device{d}
	f.publish()
	if f.runner.inputs.Load().peers["n2"] == lease.PeerLost || !strings.Contains(d.problem(), "another host") {
		t.Errorf("it is used, and its problem is %q", d.problem())
	}
	d.noteReadings(1, fenceagent.Readings{{Power: fenceagent.On}})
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

// TestReplacedHost: the device of the former host must not prove anything about the one that has its name now.
func TestReplacedHost(t *testing.T) {
	former := api.Node{Name: "n2", RouterID: 2, State: api.NodeUp, Evidence: medium.NodeEvidence{Report: 1, HostID: 7}}
	gone := former
	gone.State, gone.Since = api.NodeDown, time.Unix(1, 0)
	for name, nodes := range map[string][]api.Node{
		"without evidence":  {{Name: "n2", RouterID: 2, State: api.NodeUp}},
		"another router ID": {gone, {Name: "n2", RouterID: 3, State: api.NodeUp, Evidence: medium.NodeEvidence{Report: 1, HostID: 9}}},
	} {
		f := New(subsystem.Host{Platform: platform.Linux()}, quorum.New(subsystem.Host{Platform: platform.Linux()}, quorum.Options{}))
		d := &device{agents: fenceagent.Set{{}}}
		d.Node, f.devices = "n2", []*device{d}
		f.Observe(&api.Snapshot{Nodes: []api.Node{former}})
		f.Observe(&api.Snapshot{Nodes: nodes})
		if d.hostID == 7 || d.peer != lease.PeerPresent {
			t.Errorf("%s: host ID %d, state %d", name, d.hostID, d.peer)
		}
		last := &nodes[len(nodes)-1]
		last.State, last.Since = api.NodeDown, time.Unix(2, 0)
		f.Observe(&api.Snapshot{Nodes: nodes})
		if d.hostID == 7 || d.peer != lease.PeerLost {
			t.Errorf("%s, after its failure: host ID %d, state %d", name, d.hostID, d.peer)
		}
	}
}

// TestUnidentifiedHost: a verified device is not used for a node that reports no host ID, and the operator must know.
func TestUnidentifiedHost(t *testing.T) {
	f := New(subsystem.Host{Platform: platform.Linux()}, quorum.New(subsystem.Host{Platform: platform.Linux()}, quorum.Options{}))
	d := &device{agents: fenceagent.Set{{}}}
	d.Node, f.devices = "n2", []*device{d}
	s := &api.Snapshot{At: time.Unix(100, 0), Nodes: []api.Node{{Name: "n2", State: api.NodeUp}}}
	f.Observe(s)
	if d.problem() != "" {
		t.Errorf("a node that has just started: %s", d.problem())
	}
	s.At = s.At.Add(time.Minute)
	f.Observe(s)
	if !strings.Contains(d.problem(), "fencing section") {
		t.Errorf("after a minute: %q", d.problem())
	}
	s.Nodes[0].Evidence.HostID = 7
	f.Observe(s)
	if d.problem() != "" {
		t.Errorf("with an ID: %s", d.problem())
	}
}

// TestWrongHostHasARemedy: the operator has just powered off some other host, and needs to undo that.
func TestWrongHostHasARemedy(t *testing.T) {
	var s status
	s.Node = "n2"
	if text := s.explain(lease.ErrStillAlive); !strings.Contains(text, "srrctl fence n2 --on") {
		t.Error(text)
	}
}

// TestMaintenance: a node that is lost in maintenance mode is not fenced automatically, even if its flags are gone.
func TestMaintenance(t *testing.T) {
	f := New(subsystem.Host{Platform: platform.Linux()}, quorum.New(subsystem.Host{Platform: platform.Linux()}, quorum.Options{}))
	d := &device{agents: fenceagent.Set{{}}}
	d.Node, f.devices = "n2", []*device{d}
	for i, step := range []struct {
		node api.Node
		want lease.PeerState
	}{
		{api.Node{State: api.NodeUp, Flags: []string{api.FlagMaintenance}}, lease.PeerPresent},
		{api.Node{State: api.NodeSilent}, lease.PeerUnknown},
		{api.Node{State: api.NodeDown}, lease.PeerLostInMaintenance},
		{api.Node{State: api.NodeUp}, lease.PeerPresent},
		{api.Node{State: api.NodeDown}, lease.PeerLost},
	} {
		step.node.Name = "n2"
		f.Observe(&api.Snapshot{Nodes: []api.Node{step.node}})
		if got := f.runner.inputs.Load().peers["n2"]; got != step.want {
			t.Errorf("step %d: state %d, want %d", i, got, step.want)
		}
	}
}

// TestRequester: a request is served only with a verified, working device, and only for one node at a time.
func TestRequester(t *testing.T) {
	for name, spoil := range map[string]func(d, other *device){
		"":             func(_, _ *device) {},
		"no request":   func(d, _ *device) { d.requested = false },
		"unverified":   func(d, _ *device) { d.status.Verification = lease.VerificationUnknown },
		"contradicted": func(d, _ *device) { d.offWhileUp = 2 },
		"already off":  func(d, _ *device) { d.power = fenceagent.Off },
		"just failed":  func(d, _ *device) { d.requestRetry = time.Hour },
		"two requests": func(_, other *device) { other.requested = true },
	} {
		d, other := &device{requested: true}, &device{}
		d.status.Verification = lease.Verified
		spoil(d, other)
		f := &Fencing{devices: []*device{d, other}}
		if got := f.requester(time.Minute); (got == d) != (name == "") {
			t.Errorf("%q: the device is used: %t", name, got == d)
		}
	}
}

// TestLateFailure: the return of a node ends the alarm, so a failure that is reported after it must raise none.
func TestLateFailure(t *testing.T) {
	for name, fail := range map[string]func(*Fencing, *device){
		"failover": func(f *Fencing, d *device) {
			var s status
			s.Last.Err = lease.ErrAgentFailed
			f.recordOperation(d, &s)
		},
		"request": func(f *Fencing, d *device) { f.requestEnded(d, lease.ErrAgentFailed) },
	} {
		for state, c := range map[string]struct {
			device device
			alarms int
		}{
			"is lost":           {device{peer: lease.PeerLost}, 1},
			"asks to be fenced": {device{peer: lease.PeerPresent, requested: true}, 1},
			"has returned":      {device{peer: lease.PeerPresent}, 0},
		} {
			host, _ := subsystemtest.New(t, &config.Config{})
			f := &Fencing{host: host, quorum: &quorum.Quorum{}, devices: []*device{&c.device}}
			fail(f, &c.device)
			if got := len(f.Alarms()); got != c.alarms {
				t.Errorf("%s: %d alarms about a node that %s, want %d", name, got, state, c.alarms)
			}
		}
	}
}
