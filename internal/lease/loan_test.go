package lease

import (
	"testing"
	"time"
)

// TestLoan: a loan excludes other nodes and keeps data. A unit of the same node neither sees nor overtakes
// it, and gets its own lease as soon as the loan is returned.
func TestLoan(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	n1 := b.nodes["n1"]
	loan := n1.Borrow(b.now, "disk", nil)
	b.pass(time.Second)
	epoch := loan.Epoch(b.now)
	if k, _ := n1.Value(b.now, "disk"); epoch == 0 || k.Epoch != epoch || loan.Recalled() || len(b.status["n1"]) > 0 {
		t.Fatalf("epoch %d, %+v, units %+v", epoch, k, b.status["n1"])
	}
	second := b.nodes["n2"].Borrow(b.now, "disk", nil)
	b.pass(time.Second)
	if !second.Lost(b.now) || second.Epoch(b.now) != 0 {
		t.Error("two nodes have a loan")
	}
	second.Return(b.now)

	b.want("n1", true)
	b.pass(time.Minute)
	b.expect("n1", "")
	if !loan.Recalled() || loan.Lost(b.now) {
		t.Errorf("recalled %v, lost %v", loan.Recalled(), loan.Lost(b.now))
	}
	n1.SetValue(b.now, "disk", "clean")
	loan.Return(b.now)
	b.pass(50 * time.Millisecond)
	if k, _ := n1.Value(b.now, "disk"); !b.status["n1"]["db"].Held || k.Epoch <= epoch || k.Data != "clean" {
		t.Errorf("after the return: %+v, %+v", b.status["n1"]["db"], k)
	}
	if n1.Borrow(b.now, "disk", nil) != nil {
		t.Error("a loan overtakes the lease of a unit")
	}
}

// TestSharedLoan: a unit with the same services gets the lease at once, and it lasts as long as either needs it.
func TestSharedLoan(t *testing.T) {
	for _, loanEndsFirst := range []bool{false, true} {
		b := newTestCluster(t)
		b.pass(time.Second)
		loan := b.nodes["n1"].Borrow(b.now, "disk", []string{"disk", "db"})
		b.pass(time.Second)
		epoch := loan.Epoch(b.now)
		b.want("n2", true)
		start := func() {
			t.Helper()
			b.want("n1", true)
			b.pass(5 * time.Millisecond)
			if s := b.status["n1"]["db"]; !s.Held || s.Epochs["disk"] != epoch || loan.Recalled() {
				t.Fatalf("the loan has epoch %d, the unit %+v", epoch, s)
			}
		}
		start()
		b.drop("n1")
		b.pass(time.Minute)
		b.expect("n1", "")
		start()
		ends := []func(){func() { b.drop("n1") }, func() { loan.Return(b.now) }}
		if loanEndsFirst {
			ends[0], ends[1] = ends[1], ends[0]
		}
		ends[0]()
		b.pass(time.Minute)
		b.expect("n2", "waits for n1")
		if held := b.status["n1"]["db"].Held; held != loanEndsFirst {
			t.Errorf("the unit holds it: %v", held)
		}
		ends[1]()
		b.pass(2 * time.Second)
		if !b.status["n2"]["db"].Held {
			t.Errorf("it is not released: %+v", b.status["n2"]["db"])
		}
	}
}
