package lease

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"testing"
	"time"
)

// fenceCluster is a testCluster in which n1 holds a lease that n2 waits for, and n2 has a fence device for n1.
type fenceCluster struct {
	*testCluster
	off      bool // as the device reports it
	controls bool // the device is connected to n1
	runs     int
	slow     time.Duration // how long "off" takes
	whileOn  int           // of "status" while the device is not off
	idle     bool          // "off" does nothing
	lost     PeerState     // of n1 while it is cut off
}

var bmc = FenceDevice{Node: "n1", Config: "fence_ipmilan ip=192.0.2.101", Host: "machine-1", Timeout: time.Minute}

func newFenceCluster(t *testing.T) *fenceCluster {
	b := &fenceCluster{testCluster: newTestCluster(t), controls: true, lost: PeerLost}
	b.want("n1", true)
	b.pass(time.Second)
	b.want("n2", true)
	for _, m := range b.nodes {
		m.SetFenceDevices(b.now, []FenceDevice{bmc})
	}
	b.run(3 * time.Second)
	return b
}

// run lets time go by, and runs the agents of n2.
func (b *fenceCluster) run(d time.Duration) {
	m := b.nodes["n2"]
	for end := b.now + d; b.now < end; b.pass(10 * time.Millisecond) {
		m.SetPeers(map[string]PeerState{"n1": PeerPresent})
		if b.cut["n1"] {
			m.SetPeers(map[string]PeerState{"n1": b.lost})
		}
		for _, r := range m.AgentRuns() {
			code := ExitSuccess
			b.runs++
			switch {
			case r.Action == ActionOff && b.idle:
			case r.Action == ActionOff:
				b.pass(b.slow)
				b.off = true
				if b.controls {
					b.cut["n1"], b.status["n1"] = true, map[string]Status{}
					delete(b.nodes, "n1")
				}
			case b.off:
				code = ExitOff
			default:
				code = b.whileOn
			}
			m.AgentExited(b.now, r.ID, code)
		}
	}
}

// fence runs a manual operation on n2, for less than a lease.
func (b *fenceCluster) fence() FenceResult {
	b.t.Helper()
	o, err := b.nodes["n2"].Fence(b.now, "n1", time.Minute)
	if err != nil {
		b.t.Fatal(err)
	}
	b.run(7*time.Second + b.slow)
	r, done := o.Result()
	if !done || r != b.nodes["n2"].FenceStatuses()[0].Last {
		b.t.Fatalf("done: %v, result %+v, status %+v", done, r, b.nodes["n2"].FenceStatuses())
	}
	return r
}

func (b *fenceCluster) expectVerification(node string, want Verification) {
	b.t.Helper()
	if got := b.nodes[node].FenceStatuses()[0].Verification; got != want {
		b.t.Errorf("verification on %s: %d, want %d", node, got, want)
	}
}

// verify stores the verification record without powering n1 off.
func (b *fenceCluster) verify() {
	a := b.nodes["n2"].Amend(b.now, verificationKey("n1"), func(Value) (string, error) { return bmc.fingerprint(), nil })
	for done := false; !done; done, _ = a.Poll(b.now) {
		b.pass(10 * time.Millisecond)
	}
	b.run(watchInterval + time.Second)
}

func TestManualFencingVerifiesDevice(t *testing.T) {
	b := newFenceCluster(t)
	b.expectVerification("pi", Unverified)
	if r := b.fence(); r.Err != nil || !r.Off || !r.LeasesEnded || !r.Verified {
		t.Errorf("%+v", r)
	}
	b.expect("n2", "held 2")
	b.run(watchInterval)
	for want, d := range map[Verification]FenceDevice{
		Verified:            bmc,
		ConfigChanged:       {Node: "n1", Config: "other", Host: bmc.Host},
		HostChanged:         {Node: "n1", Config: bmc.Config, Host: "other"},
		VerificationUnknown: {Node: "n1", Config: bmc.Config},
	} {
		b.nodes["pi"].SetFenceDevices(b.now, []FenceDevice{d})
		b.expectVerification("pi", want)
	}
}

func TestManualFencingOfWrongHostVoidsVerification(t *testing.T) {
	b := newFenceCluster(t)
	b.verify()
	b.controls = false
	if r := b.fence(); !errors.Is(r.Err, ErrStillAlive) || r.LeasesEnded || r.Verified {
		t.Errorf("%+v", r)
	}
	b.expect("n1", "held 1")
	b.expectVerification("pi", Unverified)
}

// TestManualFencingOfSilentNode: silence that began earlier says nothing about the device.
func TestManualFencingOfSilentNode(t *testing.T) {
	b := newFenceCluster(t)
	b.cut["n1"], b.controls = true, false
	if r := b.fence(); r.Err != nil || !r.Off || r.LeasesEnded || r.Verified {
		t.Errorf("%+v", r)
	}
	b.expect("n2", "waits for n1")
}

func TestManualFencingNeedsQuorum(t *testing.T) {
	b := newFenceCluster(t)
	b.cut["n2"] = true
	if r := b.fence(); !errors.Is(r.Err, ErrFenceRefused) || b.runs > 0 {
		t.Errorf("%+v after %d runs", r, b.runs)
	}
}

// TestAutomaticFencing: it needs a lost peer and a majority of voters that know Lockout.
// beginFence starts a manual operation on n2, and runs it until a condition holds.
func (b *fenceCluster) beginFence(until func(*FenceOperation) bool) *FenceOperation {
	b.t.Helper()
	o, err := b.nodes["n2"].Fence(b.now, "n1", time.Minute)
	if err != nil {
		b.t.Fatal(err)
	}
	for !until(o) {
		if r, done := o.Result(); done {
			b.t.Fatalf("the operation has ended with %+v, want it in progress", r)
		}
		b.run(10 * time.Millisecond)
	}
	return o
}

func isOff(o *FenceOperation) bool { return o.result.Off }

// TestAbandonFence: an operator can power a node on again that the quorum needs.
func TestAbandonFence(t *testing.T) {
	b := newFenceCluster(t)
	o := b.beginFence(isOff)
	b.cut["pi"] = true
	b.run(time.Second)
	if !b.nodes["n2"].AbandonFence(b.now, "n1") {
		t.Fatal("the operation continues, want it abandoned")
	}
	r, _ := o.Result()
	if !errors.Is(r.Err, ErrFenceAbandoned) {
		t.Errorf("the error is %v, want %v", r.Err, ErrFenceAbandoned)
	}
	b.cut["pi"] = false
	b.run(watchInterval + time.Second)
	b.expectVerification("n2", Unverified)
}

func TestAbandonFenceRefuses(t *testing.T) {
	refuses := func(t *testing.T, b *fenceCluster) {
		t.Helper()
		if b.nodes["n2"].AbandonFence(b.now, "n1") {
			t.Error("the operation is abandoned, want it to continue")
		}
	}
	t.Run("before the power is off", func(t *testing.T) {
		b := newFenceCluster(t)
		b.beginFence(func(o *FenceOperation) bool { return o.step == poweringOff })
		refuses(t, b)
	})
	t.Run("while a verification is revoked", func(t *testing.T) {
		b := newFenceCluster(t)
		b.verify()
		b.controls = false
		o := b.beginFence(isOff)
		o.heard = b.now + time.Minute
		o.checkSilence(b.now, b.now) // the test cluster would store the record within the same step
		refuses(t, b)
		b.run(watchInterval + time.Second)
		b.expectVerification("pi", Unverified)
	})
}

func TestAutomaticFencing(t *testing.T) {
	for name, c := range map[string]struct {
		peer    PeerState
		want    bool
		verdict Verdict // of pi
	}{
		"lost":        {peer: PeerLost, want: true},
		"restarting":  {peer: PeerRestarting},
		"maintenance": {peer: PeerLostInMaintenance},
		"unknown":     {peer: PeerUnknown},
		"old voter":   {peer: PeerLost, verdict: Refused},
	} {
		b := newFenceCluster(t)
		b.verify()
		m := b.nodes["n2"]
		b.cut["n1"] = true
		m.SetPeers(map[string]PeerState{"n1": c.peer})
		b.rewrite = func(to string, req *Request, resp *Response) {
			if to == "pi" && req.Kind > Exclude && c.verdict != 0 {
				resp.Verdict = c.verdict
			}
		}
		b.pass(6 * time.Second)
		if runs := m.AgentRuns(); len(runs) > 0 != c.want {
			t.Errorf("%s: %+v", name, runs)
		}
	}
}

// TestLockout: a voter that has locked a node out does not let it lock out another, also after a restart.
func TestLockout(t *testing.T) {
	b := newFenceCluster(t)
	b.wants["n2"]["web"] = Want{Services: []string{"web"}}
	b.nodes["n2"].Set(b.now, b.wants["n2"])
	b.pass(time.Second)
	v := b.voters["pi"]
	ask := func(after time.Duration, from, target string, want Verdict) {
		t.Helper()
		req := Request{Kind: Lockout, StorageID: v.head.StorageID, Set: v.head.Set.Version, Ballot: Ballot{Node: target}}
		if resp, save := v.Handle(b.now+after, from, &req); resp.Verdict != want || save.Head != nil && want == Yes {
			t.Errorf("%s locks %s out after %v: %+v, want verdict %d", from, target, after, resp, want)
		}
	}
	for after := time.Second; after <= 4*time.Second; after += time.Second {
		ask(after, "n2", "n1", Wait)
	}
	ask(5500*time.Millisecond, "n2", "n1", Yes)
	v.services["web"].Record.Length = MinLength // so that n2 could be locked out before the lockout of n1 ends
	ask(5600*time.Millisecond, "n1", "n2", Wait)
	ask(7*time.Second, "n1", "n2", Wait)
	entries := v.Entries()
	v = NewVoter(b.now+7*time.Second, v.Head(), entries, nil)
	v.Handle(b.now+7*time.Second, "n2", &Request{Kind: Write, StorageID: v.head.StorageID, Set: v.head.Set.Version, Entries: entries[len(entries)-1:]})
	ask(7100*time.Millisecond, "n1", "n2", Wait)
	ask(8500*time.Millisecond, "n1", "n2", Wait)
}

// TestFastUnitIsNotFenced: it is taken over sooner without fencing.
func TestFastUnitIsNotFenced(t *testing.T) {
	b := newFenceCluster(t)
	b.verify()
	b.wants["n2"]["db"] = Want{Services: []string{"db", "disk"}, Free: true, Fast: true}
	b.nodes["n2"].Set(b.now, b.wants["n2"])
	b.rewrite = func(_ string, req *Request, resp *Response) {
		if req.Kind == Read { // delay the takeover, so that there is time for a lockout
			resp.Wait = 5 * time.Second
		}
	}
	b.cut["n1"] = true
	b.run(8 * time.Second)
	if b.runs > 0 {
		t.Errorf("%d runs of the agent", b.runs)
	}
}

// TestNetworkOutageFencesNobody: after an outage of the whole network, one node is always the first to reconnect.
func TestNetworkOutageFencesNobody(t *testing.T) {
	b := newFenceCluster(t)
	b.verify()
	b.cut["n1"], b.cut["n2"] = true, true
	b.run(3 * time.Second)
	b.cut["n2"] = false
	b.run(500 * time.Millisecond)
	b.cut["n1"] = false
	b.run(10 * time.Second)
	if b.runs > 0 {
		t.Errorf("%d runs of the agent", b.runs)
	}
	b.expect("n1", "held 1")
}

// TestFencingTrafficIsBounded: each response to a Lockout lists all leases of the node.
func TestFencingTrafficIsBounded(t *testing.T) {
	b := newFenceCluster(t)
	b.verify()
	var services []string
	for i := range 1000 {
		services = append(services, fmt.Sprintf("s%04d", i))
	}
	b.wants["n1"]["many"] = Want{Services: services}
	b.nodes["n1"].Set(b.now, b.wants["n1"])
	b.pass(time.Second)
	b.cut["n1"] = true
	b.pass(6 * time.Second)
	entries := 0
	b.rewrite = func(to string, req *Request, resp *Response) {
		if to == "pi" && req.Kind == Lockout {
			entries += len(resp.Entries)
			resp.Ballot.Node = "another" // it runs the agent, and this node keeps asking
		}
	}
	b.voters["n2"].lockouts["n1"] = lockout{owner: "another", until: b.now + 5*time.Second}
	b.run(2 * time.Second)
	if entries == 0 || entries > 12_000 {
		t.Errorf("a voter has sent %d entries in 2 s", entries)
	}
}

// TestNoLockoutBeforeTheStop: voters of 1.0.0 would grant a lockout while the lease can still survive, so none is
// requested.
func TestNoLockoutBeforeTheStop(t *testing.T) {
	b := newFenceCluster(t)
	b.verify()
	stop := b.status["n1"]["db"].Deadlines.Stop
	var first time.Duration
	b.rewrite = func(_ string, req *Request, _ *Response) {
		if req.Kind == Lockout && first == 0 {
			first = b.now
		}
	}
	b.cut["n1"] = true
	b.run(7 * time.Second)
	if first < stop || first > stop+300*time.Millisecond || !b.off {
		t.Errorf("the first Lockout came %v after the stop, and the node is off: %t", first-stop, b.off)
	}
}

// TestManualFencingInMaintenance: the command works, and verifies the device.
func TestManualFencingInMaintenance(t *testing.T) {
	b := newFenceCluster(t)
	b.lost = PeerLostInMaintenance
	if r := b.fence(); r.Err != nil || !r.LeasesEnded || !r.Verified {
		t.Errorf("%+v", r)
	}
}

// TestVerificationIsTimed: all nodes learn the time, and the verification record stays as 1.0.0 expects it.
func TestVerificationIsTimed(t *testing.T) {
	b := newFenceCluster(t)
	b.verify()
	pi := b.nodes["pi"]
	if s := pi.FenceStatuses()[0]; s.Verification != Verified || s.Took != 0 {
		t.Errorf("verified by 1.0.0: %+v", s)
	}
	b.slow = 6 * time.Second
	if r := b.fence(); !r.Verified || r.Took < b.slow || r.Took > b.slow+100*time.Millisecond {
		t.Errorf("%+v", r)
	}
	b.run(watchInterval)
	if s := pi.FenceStatuses()[0]; s.Took < b.slow || s.Window != 4987500*time.Microsecond {
		t.Errorf("%+v", s)
	}
	want := fmt.Sprintf("%x %x", sha256.Sum256([]byte(bmc.Host)), sha256.Sum256([]byte(bmc.Config)))
	if got := b.voters["pi"].services["fence.n1"].Record.Data; got != want {
		t.Errorf("the record is %q", got)
	}

	other := FenceDevice{Node: "n1", Config: "other", Host: bmc.Host}
	pi.SetFenceDevices(b.now, []FenceDevice{other})
	pi.fencing.devices[0].watch.seen = []Entry{{Record: Record{Data: other.fingerprint()}}}
	if s := pi.FenceStatuses()[0]; s.Verification != Verified || s.Took != 0 {
		t.Errorf("another device, verified by 1.0.0: %+v", s)
	}
}

// TestPartlyOff: a device that was off before has shown nothing, and one that stays on leaves the node its power.
func TestPartlyOff(t *testing.T) {
	b := newFenceCluster(t)
	b.whileOn = ExitPartlyOff
	if r := b.fence(); r.Err != nil || !r.Off || r.Verified || r.LeasesEnded {
		t.Errorf("before: %+v", r)
	}
	b = newFenceCluster(t)
	b.verify()
	b.whileOn, b.idle = ExitPartlyOff, true
	if r := b.fence(); !errors.Is(r.Err, ErrStillOn) || r.Off || r.LeasesEnded {
		t.Errorf("afterwards: %+v", r)
	}
}
