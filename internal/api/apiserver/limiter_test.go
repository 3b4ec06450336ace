package apiserver

import "testing"

// TestLimiter: viewers cannot starve operators, one user cannot exhaust a pool, and a double release counts once.
func TestLimiter(t *testing.T) {
	p := NewLimiter(4)
	vera, viktor := Caller{Name: "vera", Via: "certificate 1"}, Caller{Name: "viktor"}
	var last func()
	for k := range 5 {
		leave := p.Acquire(vera)
		if (leave != nil) != (k < 3) {
			t.Errorf("vera's place %d: %v", k+1, leave != nil)
		}
		if leave != nil {
			last = leave
		}
	}
	vera.Via = "certificate 2"
	if p.Acquire(vera) != nil {
		t.Error("another certificate makes another user")
	}
	if p.Acquire(viktor) == nil || p.Acquire(viktor) != nil {
		t.Error("viktor must get the last place, and no more")
	}
	for _, r := range []Priority{PriorityOperator, PriorityOwner} {
		if p.Acquire(Caller{Name: "vera", Priority: r}) == nil {
			t.Errorf("rank %d is shut out", r)
		}
	}
	last()
	last()
	if n := p.InUse(); n != 5 {
		t.Errorf("%d places are taken", n)
	}
	if one := NewLimiter(1); one.Acquire(vera) == nil {
		t.Error("a single place is for nobody")
	}
}
