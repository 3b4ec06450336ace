package driver

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/lease"
	"srr/internal/node"
	"srr/internal/service"
)

// fixture is a node that has three voters.
type fixture struct {
	*Driver
	voters   map[string]*lease.Voter
	list     map[string]Enforced // the enforcer's
	orphans  bool
	name     string
	members  []lease.Member
	reported []node.Lease
	now      time.Duration
}

const length = 10 * time.Second

var ledger = service.Unit{Name: "ledger"}

func newFixture() *fixture {
	var voters []lease.Member
	for i, name := range []string{"n1", "n2", "n3"} {
		voters = append(voters, lease.Member{Node: name, Address: netip.AddrPortFrom(netip.IPv6Loopback(), uint16(i+1))})
	}
	f := &fixture{voters: map[string]*lease.Voter{}}
	for i, v := range voters {
		f.voters[v.Node] = lease.NewVoter(0, lease.Head{StorageID: lease.StorageID{byte(i + 1)}}, nil, voters)
	}
	f.members = voters
	f.restart("n1")
	return f
}

// restart replaces the driver by a new one on the named node.
func (f *fixture) restart(name string) {
	f.name = name
	f.Driver = New(lease.NewManager(f.now, lease.NewProposer(name, 1, lease.Set{Members: f.members}), f.members, lease.Timing{Length: length}), f, func(in node.Input) {
		if l, ok := in.(node.Leased); ok && l.Unit == ledger {
			f.reported = append(f.reported, l.Lease)
		}
	})
	f.Configure([]service.Unit{ledger})
}

func (f *fixture) Arm(units map[string]Enforced) { f.list = units }
func (f *fixture) HasOrphans(string) bool        { return f.orphans }

func (f *fixture) Renew(unit string, at lease.Deadlines) {
	f.list[unit] = Enforced{f.list[unit].Epochs, at}
}

// run advances the time. The voters respond if they are reachable.
func (f *fixture) run(d time.Duration, reachable bool) {
	for end := f.now + d; f.now < end; f.now += 10 * time.Millisecond {
		f.Tick(f.now)
		for _, e := range f.manager.Envelopes() {
			if reachable {
				response, _ := f.voters[e.To.Node].Handle(f.now, f.name, &e.Request)
				f.manager.HandleResponse(f.now, e.To.Node, &response)
			}
		}
		f.Report(f.now)
	}
}

// acquire returns when the voters have granted the lease.
func (f *fixture) acquire(t *testing.T) {
	t.Helper()
	f.SetWants(f.now, Wants(map[service.Unit]node.WantLease{ledger: {Services: []string{"ledger"}, Free: true}}, nil))
	f.run(2*length, true)
	if f.list["ledger"].Epochs["ledger"] == 0 {
		t.Fatalf("the enforcer's list is %+v", f.list)
	}
}

func (f *fixture) last() node.Lease {
	if len(f.reported) == 0 {
		return node.Lease{}
	}
	return f.reported[len(f.reported)-1]
}

// TestCoreWaitsForEnforcer: the core learns of a lease after the enforcer, and then in its latest state.
func TestCoreWaitsForEnforcer(t *testing.T) {
	f := newFixture()
	f.acquire(t)
	f.run(length*6/10, false)
	for _, l := range f.reported {
		if l.Held {
			t.Fatalf("reported before the enforcer was armed: %+v", f.reported)
		}
	}
	f.Armed()
	if !f.last().Held || !f.last().Ending {
		t.Errorf("reported %+v, want a lease that is ending", f.reported)
	}
}

// TestUnitStaysEnforced: after the loss of the lease, until the core has verified the stop.
func TestUnitStaysEnforced(t *testing.T) {
	f := newFixture()
	f.acquire(t)
	f.Armed()
	if at := f.list["ledger"].At; at.Stop <= f.now || at.Stop >= at.Kill {
		t.Errorf("deadlines %+v at %s", at, f.now)
	}
	f.run(length*6/10, false)
	if at := f.list["ledger"].At; at.Stop != at.Kill {
		t.Errorf("the enforcer would disturb the orderly stop: %+v", at)
	}
	f.run(length, false)
	if f.last().Held || f.list["ledger"].At.Kill == 0 {
		t.Errorf("after the expiry: reported %+v, enforced %+v", f.last(), f.list)
	}
	f.SetWants(f.now, nil)
	if len(f.list) != 0 {
		t.Errorf("after the stop: %+v", f.list)
	}
}

// TestTooLateToAdopt: the enforcer must go on stopping a unit, since another node may start it now.
func TestTooLateToAdopt(t *testing.T) {
	at := lease.Deadlines{Stop: time.Second, Kill: 2 * time.Second, Reset: 3 * time.Second, End: 4 * time.Second}
	held := Enforced{map[string]uint64{"ledger": 3}, at}
	for name, c := range map[string]struct {
		now  time.Duration
		left Left
	}{
		"killed":         {0, Left{held, true, true}},
		"expired":        {time.Minute, Left{Enforced: held}},
		"without epochs": {0, Left{Enforced: Enforced{At: at}}},
	} {
		f := newFixture()
		f.Adopt(c.now, "ledger", c.left)
		if e := f.Enforced()["ledger"]; e.Epochs != nil || e.At != at || f.manager.Wants("ledger") {
			t.Errorf("%s: %+v", name, e)
		}
	}
}

// TestOvertakenOrphan: only the enforcer can stop a service that has left the configuration, and does so at once.
func TestOvertakenOrphan(t *testing.T) {
	for _, orphans := range []bool{false, true} {
		f := newFixture()
		f.orphans = orphans
		f.acquire(t)
		f.SetWants(f.now, nil)
		f.run(time.Second, true)
		f.acquire(t) // The voters now have epoch 2.

		at := lease.Deadlines{Stop: f.now + time.Minute, Kill: f.now + 2*time.Minute, End: f.now + 3*time.Minute}
		f.restart("n2")
		f.Adopt(f.now, "ledger", Left{Enforced: Enforced{map[string]uint64{"ledger": 1}, at}})
		f.Rearm()
		f.run(time.Second, true)
		if (f.list["ledger"].At.Kill <= f.now) != orphans {
			t.Errorf("orphans %t: deadlines %+v at %s", orphans, f.list["ledger"].At, f.now)
		}
	}
}
