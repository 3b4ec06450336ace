package status_test

import (
	"testing"
	"time"

	"srr/internal/api"
)

// wish returns the effective intent of a service as a node shows it, or "".
func (c *cluster) wish(at, service string) string {
	for _, u := range c.see(at).Units {
		if u.Name == service && u.Intent != nil && !u.Intent.Spent && u.Intent.Kind != api.IntentRun {
			return u.Intent.Kind
		}
	}
	return ""
}

// TestMoveThatIsOver: between equal nodes, a move ends when the service runs on its target. No node shows it again
// when the target dies or returns.
func TestMoveThatIsOver(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web on=n1,n2")
	c.do("do n1 move web n1")
	c.after(5 * time.Second)
	c.do("do n1 move web n2")
	c.after(5 * time.Second)
	for _, line := range []string{"", "kill n2 srrd never", "start n2 srrd", "power-off n2", "power-on n2"} {
		if line != "" {
			c.do(line)
		}
		for range 30 {
			c.after(time.Second)
			for _, h := range c.world.Hosts {
				if h.Core() == nil {
					continue
				}
				if wish := c.wish(h.Name, "web"); wish != "" {
					t.Fatalf("after %q %s shows that it is wanted: %s", line, h.Name, wish)
				}
			}
		}
	}
}

// TestMoveWhoseTimeIsUp: a move expires even if its target is dead and cannot report that.
func TestMoveWhoseTimeIsUp(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web pref=n1:200")
	c.do("do n1 move web n2")
	c.after(5 * time.Second)
	c.do("power-off n2")
	c.after(20 * time.Second)
	if wish := c.wish("n1", "web"); wish != api.IntentPrefer {
		t.Errorf("it will move to n2 when that returns, and this is shown: %q", wish)
	}
	c.do("clock n1 wall=9h")
	c.after(time.Second)
	if wish := c.wish("n1", "web"); wish != "" {
		t.Errorf("after nine hours this is shown: %q", wish)
	}
}

// TestStartAfterStop: it undoes the stop, and pins nothing to a node.
func TestStartAfterStop(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web pref=n3:200")
	c.do("do n1 stop web")
	c.after(3 * time.Second)
	c.want("n1", "web", "not running")
	c.do("do n1 start web")
	c.after(3 * time.Second)
	c.want("n1", "web", "running n3")
	if wish := c.wish("n1", "web"); wish != "" {
		t.Errorf("it is wanted: %s", wish)
	}
	c.do("do n1 start web")
	c.after(3 * time.Second)
	c.want("n1", "web", "running n1")
}

// TestMoveOutlastsThatOfAnotherService: each unit counts its own intents, so both moves have the same version.
func TestMoveOutlastsThatOfAnotherService(t *testing.T) {
	c := newCluster(t, 30*time.Second, "service web pref=n1:200", "service mail")
	c.do("do n1 move web n2", "do n1 move mail n2")
	c.after(5 * time.Second)
	if wish := c.wish("n1", "web"); wish != api.IntentPrefer {
		t.Errorf("the intent of web is shown as %q, want its move", wish)
	}
}
