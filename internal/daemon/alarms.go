package daemon

import (
	"time"

	"srr/internal/api"
	"srr/internal/journal"
	"srr/internal/status/alarm/tracking"
)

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
