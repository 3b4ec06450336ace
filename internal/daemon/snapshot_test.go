package daemon

import (
	"slices"
	"testing"
	"time"

	"srr/internal/api"
)

// A snapshot of many services is slow, and must not monopolize the loop.
func TestPicturesTakeATenthOfTheTime(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{
		0: publishEvery, 5 * time.Millisecond: publishEvery, 20 * time.Millisecond: 200 * time.Millisecond, time.Second: publishMax,
	} {
		if p := (publisher{took: took}); p.pause() != want {
			t.Errorf("a picture takes %v: the next one after %v, want %v", took, p.pause(), want)
		}
	}
}

// TestManyServicesAtRestAreSaidAgain: the core's part is reused for a limited time, and only while nothing changes.
func TestManyServicesAtRestAreSaidAgain(t *testing.T) {
	const soon = 2100 * time.Millisecond
	for name, c := range map[string]struct {
		services int
		after    time.Duration
		change   func(*publisher)
		want     bool
	}{
		"at rest":        {1000, soon, func(*publisher) {}, true},
		"few":            {10, soon, func(*publisher) {}, false},
		"too long ago":   {10_000, unreadFactor * reuseMax, func(*publisher) {}, false},
		"another output": {1000, soon, func(p *publisher) { p.coreVersion-- }, false},
		"joining":        {1000, soon, func(p *publisher) { p.core.Gate.State = api.GateJoining }, false},
		"one is down":    {1000, soon, func(p *publisher) { p.core.Services[7].Runs = api.NotRunning }, false},
		"a disk":         {1000, soon, func(p *publisher) { p.core.Services[7].Mirror = &api.Mirror{} }, false},
	} {
		p := publisher{coreAt: time.Hour, coreVersion: 5}
		p.core.Gate.State, p.core.Services = api.GateOpen, slices.Repeat([]api.Service{{Runs: api.Running}}, c.services)
		c.change(&p)
		if got := p.reusable(time.Hour+c.after, 5); got != c.want {
			t.Errorf("%s: said again: %t, want %t", name, got, c.want)
		}
	}
}

// TestWhatPeopleSeeIsFresh: a served snapshot is at most ten seconds old, and younger with few services.
func TestWhatPeopleSeeIsFresh(t *testing.T) {
	for services, want := range map[int]time.Duration{200: 2 * time.Second, 10_000: 10 * time.Second} {
		p := publisher{core: api.Snapshot{Services: make([]api.Service, services)}}
		if got := p.freshFor(); got != want {
			t.Errorf("%d services: fresh for %s, want %s", services, got, want)
		}
	}
}

// TestWhoAsksGetsNoAgedSnapshot: the first reader of a stale snapshot triggers a rebuild, and the second does not.
func TestWhoAsksGetsNoAgedSnapshot(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [198.51.100.1]}\n")
	b := &apiBackend{d.Daemon}
	d.publish()
	d.view.stale.Store(true)
	if first, second := b.Snapshot().Sequence, b.Snapshot().Sequence; first != 2 || second != 2 {
		t.Errorf("snapshots %d and %d", first, second)
	}
}

// TestSnapshotSaysWhatCanBeChanged: the snapshot has the file of each service, and whether the console can edit it.
func TestSnapshotSaysWhatCanBeChanged(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [198.51.100.1]}\n")
	c := &editor{d.Daemon, t.TempDir()}
	if _, err := c.Save(t.Context(), "web", "services:\n  web: {addresses: [198.51.100.2]}\n"); err != nil {
		t.Fatal(err)
	}
	for _, s := range d.build().Services {
		_, err := c.Text(t.Context(), s.Name)
		want := map[string]string{"a": "/srr.yaml:5:3", "web": "/conf.d/web.yaml:2:3"}[s.Name]
		if s.OwnFile != (err == nil) || s.File != d.dir+want {
			t.Errorf("%s is in %s, its own: %t; text: %v", s.Name, s.File, s.OwnFile, err)
		}
	}
}

// TestConfirmationsShareASnapshot: during the first round of probes of many services, only a reader causes more than one
// snapshot in freshFor.
func TestConfirmationsShareASnapshot(t *testing.T) {
	confirmed := func(services int) *publisher {
		p := &publisher{coreAt: time.Hour}
		p.core.Gate.State = api.GateOpen
		p.core.Services = slices.Repeat([]api.Service{{Runs: api.Running}}, services)
		p.confirm(time.Hour)
		return p
	}
	if confirmed(10).due == 0 {
		t.Error("with few services no snapshot is due, want one")
	}
	p := confirmed(1000)
	if p.due != 0 {
		t.Error("with many services a snapshot is due, want none")
	}
	const newOutput = 1
	if !p.reusable(time.Hour+p.freshFor()-1, newOutput) {
		t.Error("the core's part is rebuilt within freshFor, want it reused")
	}
	if p.reusable(time.Hour+p.freshFor(), newOutput) {
		t.Error("the core's part is reused after freshFor, want it rebuilt")
	}
	if p.owesReader(time.Hour + p.pause() - 1) {
		t.Error("a reader causes a snapshot within the pause, want none")
	}
	if !p.owesReader(time.Hour + p.pause()) {
		t.Error("a reader gets a snapshot without the confirmation, want a new one")
	}
}
