package tracking

import (
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/identity"
)

// Certificates returns an alarm for each warning of an identity.Store. It is critical from the time at which the
// certificate or file stops working.
func Certificates(warnings []identity.Warning, now time.Time) []Alarm {
	var alarms []Alarm
	count := map[string]int{}
	for _, w := range warnings {
		a := api.Alarm{Text: w.Subject + " " + w.Text, Advice: w.Advice}
		if !now.Before(w.At) {
			a.Severity = api.Critical
		}
		count[w.Subject]++
		key := numbered(string(alarm.Certificate)+" "+w.Subject, count[w.Subject])
		alarms = append(alarms, Alarm{key, api.NewAlarm(alarm.Certificate, a)})
	}
	return alarms
}
