package status_test

import (
	"testing"
	"time"
)

// TestDownSince: an outage keeps its beginning through the starts that fail, and an operator's stop is none.
func TestDownSince(t *testing.T) {
	c := newCluster(t, time.Minute, "service web"+ranked)
	downSince := func() time.Time { return c.see("n3").Services[0].DownSince }
	if at := downSince(); !at.IsZero() {
		t.Errorf("down since %v while it runs, want no time", at)
	}
	began := c.see("n3").At
	c.do("behave n2 web start hang", "behave n3 web start fail", "do n1 deactivate web")
	c.after(5 * time.Minute)
	if after := downSince().Sub(began); after < 0 || after > 5*time.Second {
		t.Errorf("down since %v after the outage began, want its first seconds", after)
	}
	c.do("do n3 stop web")
	c.after(5 * time.Second)
	if at := downSince(); !at.IsZero() {
		t.Errorf("down since %v after an operator's stop, want no time", at)
	}
}
