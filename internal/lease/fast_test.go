package lease

import (
	"testing"
	"time"
)

// TestFast: the Fast lease of a silent holder is overtaken before it expires. A holder that the voters still hear keeps
// it, even if another node considers it unreachable.
func TestFast(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	want := func(node string, free bool) {
		b.wants[node]["db"] = Want{Services: []string{"db"}, Free: free, Fast: true}
		b.nodes[node].Set(b.now, b.wants[node])
	}
	want("n1", true)
	b.pass(time.Second)
	if !b.status["n1"]["db"].Held {
		t.Fatal("n1 does not hold it")
	}
	want("n2", true) // the network says that n1 is gone
	b.pass(5 * time.Second)
	if !b.status["n1"]["db"].Held || b.status["n2"]["db"].Held {
		t.Error("n2 has taken it from a holder that all voters hear")
	}
	b.status["n1"]["db"] = Status{} // its power fails
	b.cut["n1"] = true
	b.pass(1200 * time.Millisecond)
	if !b.status["n2"]["db"].Held {
		t.Errorf("n2 still waits: %+v", b.status["n2"]["db"])
	}
}

// TestStaysFast: a holder keeps the fast renewal interval after a restart of srrd and after a change of its group.
// Otherwise a node that cannot reach it would overtake it.
func TestStaysFast(t *testing.T) {
	for name, services := range map[string][]string{"restart": {"db", "disk"}, "less": {"db"}, "more": {"db", "disk", "web"}} {
		b := newTestCluster(t)
		want := func(node string, services ...string) {
			b.nodes[node].Set(b.now, map[string]Want{"db": {Services: services, Free: true, Fast: true}})
			b.pass(time.Second)
		}
		b.pass(time.Second)
		want("n1", "db", "disk")
		if left := b.status["n1"]["db"]; name == "restart" {
			b.start("n1", b.nodes["n1"].file)
			b.nodes["n1"].Adopt(b.now, "db", services, Held{Epochs: left.Epochs, At: left.Deadlines})
		}
		want("n1", services...)
		t.Run(name, func(t *testing.T) {
			b.t = t
			want("n2", services...)
			b.pass(5 * time.Second)
			b.expect("n1", "held 1")
		})
	}
}

// TestFastSparesReachableHolder: the holder's srrd is silent, and its host fails only later.
func TestFastSparesReachableHolder(t *testing.T) {
	b := newTestCluster(t)
	want := func(node string, reachable bool) {
		b.wants[node]["db"] = Want{Services: []string{"db"}, Free: true, Fast: true, HolderReachable: reachable}
		b.nodes[node].Set(b.now, b.wants[node])
	}
	b.pass(time.Second)
	want("n1", false)
	b.pass(time.Second)
	b.status["n1"]["db"] = Status{}
	b.cut["n1"] = true
	want("n2", true)
	b.pass(2 * time.Second)
	if b.status["n2"]["db"].Held {
		t.Fatal("n2 has the lease, want it to wait while the holder's host is reachable")
	}
	want("n2", false)
	b.pass(200 * time.Millisecond)
	if !b.status["n2"]["db"].Held {
		t.Error("n2 still waits, want it to overtake the unreachable holder")
	}
}
