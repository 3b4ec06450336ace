package daemon

import (
	"slices"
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
}

const (
	publishEvery = 100 * time.Millisecond
	publishMax   = 500 * time.Millisecond // however long one takes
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

// publishSoon publishes now, or when enough time has passed since the last one.
func (d *Daemon) publishSoon(changed bool) {
	v := &d.view
	now := bootTime()
	if changed {
		v.soon(now)
	}
	if v.due == 0 && now-v.last > 2*time.Second {
		v.due = now // check times go on
	}
	if v.due != 0 && v.due <= now {
		d.publish()
	}
}

func (d *Daemon) publish() {
	v := &d.view
	v.due, v.last = 0, bootTime()
	v.sequence++
	s := d.build()
	d.snapshot.Store(&s)
	d.startTiming.see(&s)
	d.server.Changed()
	d.notices.Changed()
	d.meter.Changed()
	v.took = bootTime() - v.last
}

// build turns the core's state into the API's words.
func (d *Daemon) build() api.Snapshot {
	now := time.Now()
	s := d.view.words.Snapshot(&status.Source{
		Core: d.core.Snapshot(), Cluster: d.cfg.Cluster, RouterID: d.cfg.RouterID, Name: d.cfg.Name,
		Software: d.opt.Software, Console: d.cfg.Console.Told, Now: now, Boot: bootTime(),
		Addresses: d.applied.states, Agent: d.agentWord, File: d.fileOf, Disk: d.diskOf,
	})
	s.Sequence, s.Quorum = d.view.sequence, d.quorum(&s)
	s.Alarms = slices.Concat(s.Alarms, d.configAlarms(), d.apiAlarms(), d.redistributionAlarms(now), d.alarms.sorted(), d.certificateAlarms(now))
	return s
}

// wall translates boot time for people.
func wall(at time.Duration) time.Time {
	return time.Now().Add(at - bootTime()).Truncate(time.Millisecond)
}
