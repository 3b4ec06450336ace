package status_test

import (
	"slices"
	"testing"
	"time"

	"srr/internal/notify"
)

// failures lets time pass, and returns the failures that n3, the speaker, sends.
func (c *cluster) failures(w *notify.Watcher, d time.Duration) (sent []notify.Notice) {
	const step = 200 * time.Millisecond
	for range d / step {
		c.after(step)
		sent = append(sent, w.Step(c.world.Queue.Now(), new(c.see("n3")))...)
	}
	return slices.DeleteFunc(sent, func(n notify.Notice) bool { return n.Event != notify.Failure })
}

func TestOrdersSendFailureOnlyIfTheyFail(t *testing.T) {
	const (
		pair    = "service web check on=n1,n2 pref=n1:200"
		anycast = "service web anycast=1 on=n3"
	)
	for name, x := range map[string]struct {
		service string
		steps   []string // a second apart
		within  time.Duration
		want    int
	}{
		"the start hangs, and the return is fast": {pair, []string{"behave n2 web start hang", "do n1 drain"}, 70 * time.Second, 1},
		"the standby fails after --stop":          {pair, []string{"address n2 web refused", "do n1 drain --stop"}, 5 * time.Second, 1},
		"the standby dies after --stop": {
			pair, []string{"behave n2 web start hang", "do n1 drain --stop", "power-off n2"}, 5 * time.Second, 1,
		},
		"both servers are switched off after --stop": {
			pair, []string{"do n2 drain --stop", "do n1 drain --stop", "power-off n2", "power-off n1"}, 20 * time.Second, 0,
		},
		"the check cannot run on the target": {
			pair, []string{"check n2 web cannot", "behave n2 web start slow", "do n1 drain"}, 100 * time.Second, 0,
		},
		"maintenance ends with a slow restart": {
			pair, []string{"behave n1 web restart hang", "do n1 maintenance on", "die n1 web", "do n1 maintenance off"}, 3 * time.Second, 0,
		},
		"anycast fails to start": {
			anycast, []string{"do n3 stop web", "address n3 web refused", "do n3 run web"}, 5 * time.Second, 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 30*time.Second, x.service, "service other on=n3")
			w := &notify.Watcher{}
			sent := c.failures(w, 15*time.Second)
			for _, step := range x.steps {
				c.do(step)
				sent = append(sent, c.failures(w, time.Second)...)
			}
			sent = append(sent, c.failures(w, x.within)...)
			if len(sent) != x.want {
				t.Errorf("the failures are %v, want %d", sent, x.want)
			}
		})
	}
}
