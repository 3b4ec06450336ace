package membership

import (
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/timerheap"
	"srr/internal/medium"
	"srr/internal/service"
)

const (
	other     = routerid.ID(2)
	deadAfter = 7 * time.Second
)

// watched is the view of a node with the service web, and the latest record of its peer.
type watched struct {
	*View
	said medium.Record // without a body
}

// watch returns a view that has observed a peer running web for a minute.
func watch() *watched {
	w := &watched{
		New(1, clockAt(time.Hour), Options{DetachFor: time.Minute}),
		medium.Record{Author: other, Boot: medium.BootID{1}, Version: medium.Version{Incarnation: 1}},
	}
	w.Configure("web", service.Unit{Name: "web"})
	w.reach(medium.ReachUp)
	w.saysOfItself(0, "web")
	w.says(service.Started, deadAfter, 0)
	w.wait(time.Minute)
	return w
}

func clockAt(now time.Duration) *timerheap.Clock {
	clock := &timerheap.Clock{}
	clock.Set(now)
	return clock
}

func (w *watched) wait(d time.Duration) {
	w.clock.Set(w.clock.Now() + d)
	w.RunTimers()
}

func (w *watched) reach(s medium.ReachState) {
	w.Reach(map[routerid.ID]medium.Reach{other: {State: s}})
}

func (w *watched) flood(n *medium.Node, b *medium.Instance) {
	w.said.Version.Counter++
	r := w.said
	r.Node, r.Instance = n, b
	w.Seen(r)
}

func (w *watched) saysOfItself(f medium.NodeFlags, services ...string) {
	n := &medium.Node{Flags: f | medium.Settled, Instances: len(services)}
	for _, name := range services {
		n.InstanceSet = medium.AddToSet(n.InstanceSet, name)
	}
	w.flood(n, nil)
}

func (w *watched) says(s service.State, deadAfter time.Duration, f medium.InstanceFlags) {
	w.flood(nil, &medium.Instance{Service: "web", State: s, DeadAfter: deadAfter, Flags: f})
}

// flush takes away the record of a service, or with "" that of the node.
func (w *watched) flush(name string) {
	w.Gone(medium.Gone{Key: medium.Key{Author: other, Service: name}, Version: w.said.Version})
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
		{"it cannot be reached", func(w *watched) { w.reach(medium.ReachDown) }, free, 0},
		{"strict, and silent", func(w *watched) {
			w.local["web"].Strict = true
			w.says(service.Started, 0, medium.Strict)
			w.fallsSilent()
		}, free, 0},
		{"it was rebooted", func(w *watched) {
			w.said.Boot, w.said.Version.Incarnation = medium.BootID{2}, 2
			w.saysOfItself(0)
		}, rebootedNow, lateBy},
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
			w.saysOfItself(medium.Maintenance, "web")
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
			w.reach(medium.ReachDown)
			w.reach(medium.ReachUp)
		}, silent, time.Minute + deadMargin},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := watch()
			c.happens(w)
			h := w.Hold(w.Node(other), "web")
			if h.why != c.why || c.lasts != 0 && h.Until != w.clock.Now()+c.lasts {
				t.Fatalf("reason %d (%s) for %s, want %d for %s", h.why, h, h.Until-w.clock.Now(), c.why, c.lasts)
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
