package daemon

import (
	"maps"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/journal"
)

// alarms are the subsystems' alarms that have a key, as last logged.
type alarms map[string]api.Alarm

// syncAlarms returns the alarms of all subsystems, and logs those that have begun, changed or ended.
func (d *Daemon) syncAlarms() (all []api.Alarm) {
	next := alarms{}
	for _, s := range d.subsystems {
		for _, a := range s.Alarms() {
			if a.Key == "" {
				all = append(all, a.Alarm)
			} else {
				next[a.Key] = a.Alarm
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(next)) {
		a := next[key]
		was, raised := d.alarms[key]
		if a.Since = was.Since; !raised {
			a.Since = time.Now()
		}
		if a.Text != was.Text {
			d.log.Warn("alarm", "what", key, "why", a.Text)
			d.record(journal.Event{Kind: api.EventAlarm, Service: a.Service, Reason: "alarm " + key, Detail: a.Text})
			d.view.schedule(bootTime())
		}
		next[key], all = a, append(all, a)
	}
	for _, key := range slices.Sorted(maps.Keys(d.alarms)) {
		if _, raised := next[key]; !raised {
			d.log.Info("alarm is over", "what", key)
			d.record(journal.Event{Kind: api.EventAlarmOver, Service: d.alarms[key].Service, Reason: "alarm " + key + " is over"})
			d.view.schedule(bootTime())
		}
	}
	d.alarms = next
	return all
}
