package lease

import (
	"testing"
	"time"
)

// newStallCluster returns a cluster in which n1 holds the units db and web, and the disks of some voters have stalled.
func newStallCluster(t *testing.T, stalled ...string) *testCluster {
	b := newTestCluster(t)
	b.wants["n1"]["web"] = Want{Services: []string{"web"}}
	b.want("n1", true)
	b.pass(time.Second)
	b.want("n2", true)
	for _, node := range stalled {
		b.stalled[node] = b.voters[node].Head().Saves
	}
	return b
}

func (b *testCluster) expectWeb() {
	b.t.Helper()
	if s := b.status["n1"]["web"]; !s.Held || s.Ending || s.Epochs["web"] != 1 {
		b.t.Errorf("the other lease: %+v", s)
	}
}

// TestAllDisksStall: all leases are renewed, also the one whose value is being written. That value is not committed.
func TestAllDisksStall(t *testing.T) {
	b := newStallCluster(t, "n1", "n2", "pi")
	m := b.nodes["n1"]
	m.SetValue(b.now, "disk", "without n2")
	m.Yield(map[string]bool{"db": true, "web": true})
	b.pass(30 * time.Second)
	b.expect("n1", "held 1")
	b.expectWeb()
	if v, _ := m.Value(b.now, "disk"); v.Committed {
		t.Error("a value that is on no disk is committed")
	}
	clear(b.stalled)
	m.Yield(nil)
	b.pass(2 * time.Second)
	if v, _ := m.Value(b.now, "disk"); !v.Committed || v.Data != "without n2" {
		t.Errorf("after the stall: %+v", v)
	}
}

// TestYield: if only its own disk hangs, a node gives up the named leases, and keeps the others.
func TestYield(t *testing.T) {
	b := newStallCluster(t, "n1")
	b.nodes["n1"].Yield(map[string]bool{"db": true})
	b.pass(6 * time.Second)
	b.expect("n1", "ending 1")
	b.pass(6 * time.Second)
	b.expect("n2", "held 2")
	b.expectWeb()
}

// TestRenewAtOldVoters: a refusal of Renew neither renews a lease nor disturbs it.
func TestRenewAtOldVoters(t *testing.T) {
	b := newStallCluster(t, "n1", "n2", "pi")
	b.rewrite = func(_ string, req *Request, resp *Response) {
		if req.Kind == Renew {
			resp.Verdict = Refused
		}
	}
	b.nodes["n1"].SetValue(b.now, "disk", "new")
	b.pass(6 * time.Second)
	b.expect("n1", "ending 1")
	clear(b.stalled)
	b.pass(2 * time.Second)
	b.expect("n1", "held 1")
}

// TestLongerLeaseWaitsForTheDisk: a voter that restarts must know for how long it has reserved a lease.
func TestLongerLeaseWaitsForTheDisk(t *testing.T) {
	v := newVoter1()
	req := write(1, "n1", "n1", "db")
	v.ask(time.Hour, "n1", req)
	req.Entries[0].Record.Length, req.Entries[0].Record.Revision = MaxLength, 9
	written := v.ask(time.Hour, "n1", req)
	req.Kind = Renew
	if renewed := v.ask(time.Hour, "n1", req); renewed.Verdict != Yes || renewed.Saves != written.Saves {
		t.Errorf("the renewal %+v does not wait for write %d", renewed, written.Saves)
	}
}

// TestLostPrepareOfHolder: a holder repeats a lost Prepare before its services stop.
func TestLostPrepareOfHolder(t *testing.T) {
	b := newStallCluster(t)
	c := b.nodes["n1"].units["db"].claim
	c.spec.Length, c.until = time.Minute, b.now+40*time.Second
	c.prepare(b.now)
	if c.next >= c.Deadlines().Stop {
		t.Errorf("the next attempt is %v after the stop", c.next-c.Deadlines().Stop)
	}
}

// TestStuckVoters: they renew leases, but a node that needs them for a new one has no quorum.
func TestStuckVoters(t *testing.T) {
	b := newStallCluster(t)
	b.rewrite = func(to string, req *Request, resp *Response) {
		if to != "n2" {
			resp.ReportWriteFault(req, StuckWrite)
		}
	}
	b.pass(10 * time.Second)
	b.expect("n1", "held 1")
	if b.nodes["n2"].HasQuorum(b.now) {
		t.Error("voters that cannot write count for the quorum")
	}
}
