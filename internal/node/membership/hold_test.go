package membership

import (
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/service"
)

const (
	other     = routerid.ID(2)
	deadAfter = 7 * time.Second
)

// watched is the view of a node with the service web, and the latest record of its peer.
type watched struct {
	*View
	said discovery.Record // without a body
}

// watch returns a view that has observed a peer running web for a minute.
func watch() *watched {
	w := &watched{
		New(1, time.Hour, Options{DetachFor: time.Minute}),
		discovery.Record{Author: other, Boot: discovery.BootID{1}, Version: discovery.Version{Incarnation: 1}},
	}
	w.Configure("web", service.Unit{Name: "web"})
	w.reach(discovery.ReachUp)
	w.saysOfItself(0, "web")
	w.says(service.Started, deadAfter, 0)
	w.wait(time.Minute)
	return w
}

func (w *watched) wait(d time.Duration) {
	w.At(w.now + d)
	w.RunTimers()
}

func (w *watched) reach(s discovery.ReachState) {
	w.Reach(map[routerid.ID]discovery.Reach{other: {State: s}})
}

func (w *watched) flood(n *discovery.Node, b *discovery.Instance) {
	w.said.Version.Counter++
	r := w.said
	r.Node, r.Instance = n, b
	w.Seen(r)
}

func (w *watched) saysOfItself(f discovery.NodeFlags, services ...string) {
	n := &discovery.Node{Flags: f | discovery.Settled, Instances: len(services)}
	for _, name := range services {
		n.InstanceSet = discovery.AddToSet(n.InstanceSet, name)
	}
	w.flood(n, nil)
}

func (w *watched) says(s service.State, deadAfter time.Duration, f discovery.InstanceFlags) {
	w.flood(nil, &discovery.Instance{Service: "web", State: s, DeadAfter: deadAfter, Flags: f})
}

// flush takes away the record of a service, or with "" that of the node.
func (w *watched) flush(name string) {
	w.Gone(discovery.Gone{Key: discovery.Key{Author: other, Service: name}, Version: w.said.Version})
}

func (w *watched) fallsSilent() {
	w.flush("")
	w.flush("web")
}

func (w *watched) confirm() {
	w.Confirm(w.ToConfirm(w.Node(other), "web"), service.ConfirmedStopped)
}

// TestHold follows the table at View.Hold, in order. A hold with a timeout is free afterwards.
func TestHold(t *testing.T) {
	for _, c := range []struct {
		name    string
		happens func(*watched)
		why     reason
		lasts   time.Duration // 0: it does not end by itself
	}{
		{"it cannot be reached", func(w *watched) { w.reach(discovery.ReachDown) }, free, 0},
		{"strict, and silent", func(w *watched) {
			w.local["web"].Strict = true
			w.says(service.Started, 0, discovery.Strict)
			w.fallsSilent()
		}, free, 0},
		{"it was rebooted", func(w *watched) {
			w.said.Boot, w.said.Version.Incarnation = discovery.BootID{2}, 2
			w.saysOfItself(0)
		}, rebootedNow, deadAfter},
		{"the node record is late", func(w *watched) {
			w.said.Version.Incarnation = 2
			w.says(service.Started, deadAfter, 0)
		}, noNodeRecord, 0},
		{"it runs it", func(*watched) {}, reportedHeld, 0},
		{"it could not stop it", func(w *watched) { w.says(service.FailedHeld, 0, 0) }, reportedHeld, 0},
		{"it could not stop it, but somebody has", func(w *watched) {
			w.says(service.FailedHeld, 0, 0)
			w.confirm()
		}, free, 0},
		{"it has stopped it", func(w *watched) { w.says(service.Stopped, deadAfter, 0) }, free, 0},
		{"it has stopped it, and names it no more", func(w *watched) {
			w.says(service.Stopped, deadAfter, 0)
			w.flush("web")
			w.saysOfItself(0)
		}, free, 0},
		{"it ran it, and names it no more", func(w *watched) {
			w.flush("web")
			w.saysOfItself(0)
		}, noLongerListed, lateBy},
		{"silent with a resource", func(w *watched) {
			w.says(service.Started, 0, 0)
			w.fallsSilent()
		}, silentForever, 0},
		{"silent in maintenance", func(w *watched) {
			w.saysOfItself(discovery.Maintenance, "web")
			w.fallsSilent()
		}, silentForever, 0},
		{"silent, and confirmed as stopped", func(w *watched) {
			w.says(service.Started, 0, 0)
			w.fallsSilent()
			w.confirm()
		}, free, 0},
		{"a record is missing", func(w *watched) { w.flush("web") }, incomplete, 0},
		{"silent", (*watched).fallsSilent, silent, deadAfter},
		{"silent, and out of sight for a moment", func(w *watched) {
			w.fallsSilent()
			w.reach(discovery.ReachDown)
			w.reach(discovery.ReachUp)
		}, silent, time.Minute + deadMargin},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := watch()
			c.happens(w)
			h := w.Hold(w.Node(other), "web")
			if h.why != c.why || c.lasts != 0 && h.Until != w.now+c.lasts {
				t.Fatalf("reason %d (%s) for %s, want %d for %s", h.why, h, h.Until-w.now, c.why, c.lasts)
			}
			want := c.why
			if c.lasts != 0 {
				want = free
				w.wait(c.lasts)
			} else {
				w.wait(time.Hour)
			}
			if h := w.Hold(w.Node(other), "web"); h.why != want {
				t.Errorf("later: reason %d (%s), want %d", h.why, h, want)
			}
		})
	}
}
