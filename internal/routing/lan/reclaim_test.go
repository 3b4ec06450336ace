package lan

import (
	"testing"
	"time"
)

func TestReclaimDoesNotWaitForTheNextDefence(t *testing.T) {
	var c claim
	now := time.Hour
	c.taken(now, 24*time.Hour)
	c.step(now)
	if c.reclaim(now) {
		t.Error("nobody has contested it")
	}
	now += time.Millisecond
	c.contested(now, mac{2})
	if c.step(now) != nothing {
		t.Fatal("it defends twice within a second")
	}
	if !c.reclaim(now) || c.step(now) != announce {
		t.Error("the rival has withdrawn, and nothing is announced")
	}
}
