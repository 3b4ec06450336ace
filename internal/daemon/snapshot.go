package daemon

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/status"
)

// publisher makes snapshots, but no more often than publishEvery, nor for more than
// about a tenth of the time: a failover of a thousand services must not wait for
// people's pictures of it.
type publisher struct {
	sequence uint64
	due      time.Duration // when the next one is to be made; 0: nothing changed
	last     time.Duration
	took     time.Duration // the last one
	words    status.View
	// core is what the last whole one has said of the core, at coreAt and of its output coreOf.
	core   api.Snapshot
	coreAt time.Duration
	coreOf uint64
	// aged: core has times of checks that are too old for people. Who asks has it made anew.
	aged atomic.Bool
	// Until gatherUntil, no snapshot is made merely because time has passed. See notice.
	gatherUntil time.Duration
	records     nodeRecords
}

const (
	publishEvery = 100 * time.Millisecond
	publishMax   = 500 * time.Millisecond // however long one takes
	publishLag   = 10 * time.Millisecond  // behind a claim, whose echo must not wait for the picture
	// At rest the services are put into words anew after restEach for each of them, and after restMost
	// at the latest: for a thousand that would be a fifth of all that srrd does. While nobody asks,
	// it may take unseenTimes as long.
	restEach    = 10 * time.Millisecond
	restMost    = 10 * time.Second
	unseenTimes = 12
	// agedPatience is how long who asks waits for a loop that is busy.
	agedPatience = 100 * time.Millisecond
)

// pause is how long after one picture the next may be made.
func (p *publisher) pause() time.Duration {
	return min(max(publishEvery, 10*p.took), publishMax)
}

// soon makes the next picture due, as soon as that may be.
func (p *publisher) soon(now time.Duration) {
	if p.due == 0 {
		p.due = max(now, p.last+p.pause())
	}
}

// idle reports whether a snapshot is to be made although none was asked for: times go on.
func (p *publisher) idle(now time.Duration) bool {
	return p.due == 0 && now-p.last > 2*time.Second && now >= p.gatherUntil
}

// freshFor is for how long people are shown what was said of the core at rest.
func (p *publisher) freshFor() time.Duration {
	return min(time.Duration(len(p.core.Services))*restEach, restMost)
}

// stillTrue reports whether what was said of the core may be said again, though checks have run
// since. What is said of a service that does not run, of a mirrored disk and of a closed gate changes
// without the core's output.
func (p *publisher) stillTrue(now time.Duration, output uint64) bool {
	s := &p.core
	if output != p.coreOf || now-p.coreAt >= unseenTimes*p.freshFor() || s.Gate.State != api.GateOpen {
		return false
	}
	for i := range s.Services {
		if svc := &s.Services[i]; svc.Runs != api.Running || svc.Mirror != nil {
			return false
		}
	}
	return true
}

// publishSoon publishes now, or when enough time has passed since the last one.
func (d *Daemon) publishSoon(changed bool) {
	v := &d.view
	now := bootTime()
	if changed && d.services.Starting() {
		v.soon(now + publishLag)
	} else if changed {
		v.soon(now)
	}
	switch idle := v.idle(now); {
	case idle && v.stillTrue(now, d.core.Output().Version):
		v.aged.Store(now-v.coreAt >= v.freshFor())
		d.publishBy(d.again)
	case idle, v.due != 0 && v.due <= now:
		v.coreOf = d.core.Output().Version
		d.publish()
	}
}

// shown is the snapshot for people. It is not for the loop.
func (d *Daemon) shown() *api.Snapshot {
	if d.view.aged.Load() {
		ctx, cancel := context.WithTimeout(context.Background(), agedPatience)
		defer cancel()
		_ = d.inLoop(ctx, func() { // otherwise the one that is there has to do
			if d.view.aged.Load() {
				d.publish()
			}
		})
	}
	return d.snapshot.Load()
}

func (d *Daemon) publish() {
	d.publishBy(d.build)
	d.view.aged.Store(false)
}

func (d *Daemon) publishBy(picture func() api.Snapshot) {
	v := &d.view
	v.last = bootTime()
	v.sequence++
	s := picture()
	v.due = 0
	d.snapshot.Store(&s)
	d.server.Changed()
	d.notices.Changed()
	d.meter.Changed()
	v.took = bootTime() - v.last
}

// build turns the core's state into the API's words.
func (d *Daemon) build() api.Snapshot {
	v := &d.view
	v.coreAt = bootTime()
	v.core = v.words.Snapshot(&status.Source{
		Core: d.core.Snapshot(), Cluster: d.config.Load().Cluster, RouterID: d.config.Load().RouterID, Name: d.config.Load().Name,
		Software: d.opt.Software, Console: d.config.Load().Console.Advertised, Now: time.Now(), Boot: v.coreAt,
		Addresses: d.network.States(), Agent: d.agentName, File: d.fileOf, Disk: d.storage.Disk, Expected: d.expectedNodes(),
	})
	d.saveRoster()
	d.services.ObserveHolders(&v.core)
	d.quorum.Observe(&v.core)
	return d.complete(v.core)
}

// again says of the core what was said last.
func (d *Daemon) again() api.Snapshot {
	s := d.view.core
	s.At = time.Now()
	return d.complete(s)
}

// complete adds what the daemon knows beside the core.
func (d *Daemon) complete(s api.Snapshot) api.Snapshot {
	s.Sequence, s.Quorum = d.view.sequence, d.quorum.View()
	s.Alarms = slices.Concat(s.Alarms, d.configAlarms(), d.syncAlarms())
	return s
}
