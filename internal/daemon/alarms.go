package daemon

import (
	"time"

	"srr/internal/api"
	"srr/internal/journal"
	"srr/internal/node"
	"srr/internal/status/tracking"
)

// publishAlarms has the node record list the alarms of a snapshot.
func (d *Daemon) publishAlarms(s *api.Snapshot) {
	if alarms, changed := d.view.alarms.Update(s.Alarms, s.At); changed {
		d.host.Step(node.Alarms(alarms))
		world{d}.Wake(0) // The output has been applied already.
	}
}

// syncAlarms returns all alarms from outside the core, and logs those that have begun, changed or ended.
func (d *Daemon) syncAlarms() []api.Alarm {
	all := tracking.ByCode(d.configAlarms()...)
	for _, s := range d.subsystems {
		all = append(all, s.Alarms()...)
	}
	current, changes := d.alarms.Update(time.Now(), all)
	for _, c := range changes {
		c.Log(d.log)
		if c.Over {
			d.record(journal.Event{Kind: api.EventAlarmOver, Service: c.Service, Reason: "alarm " + c.Key + " is over"})
		} else {
			d.record(journal.Event{Kind: api.EventAlarm, Service: c.Service, Reason: "alarm " + c.Key, Detail: c.Text})
		}
		d.view.schedule(d.host.SinceBoot())
	}
	return current
}
