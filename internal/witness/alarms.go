package witness

import (
	"context"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/status/tracking"
)

// noteRenewal records a fault of the certificate renewal; an empty text clears it.
func (w *witness) noteRenewal(subject, text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.renewal.Set(string(alarm.Renewal)+" "+subject, api.NewAlarm(alarm.Renewal, api.Alarm{Text: text}))
}

// trackAlarms has the alarms logged although nobody asks for them, until ctx ends.
func (w *witness) trackAlarms(ctx context.Context) {
	for range clock.Every(ctx, time.Second) {
		w.alarms(time.Now())
	}
}

// alarms returns the faults of this witness: its disk, its certificates and their renewal. It logs those that have
// begun, changed or ended.
func (w *witness) alarms(now time.Time) []api.Alarm {
	faults := slices.Concat(w.diskAlarms(), tracking.Certificates(w.identity.Warnings(now), now))
	w.mu.Lock()
	defer w.mu.Unlock()
	current, changes := w.tracker.Update(now, append(faults, w.renewal.List()...))
	for _, c := range changes {
		c.Log(w.log)
	}
	return current
}

func (w *witness) diskAlarms() []tracking.Alarm {
	var all []api.Alarm
	if fault := w.voter.WriteFault(); fault != "" {
		all = append(all, api.NewAlarm(alarm.Voter, api.Alarm{
			Text: "voter " + w.config.Name + " cannot write: " + fault, Advice: "free space in paths.state, or repair the disk",
		}))
	}
	if w.history != nil {
		for _, fault := range w.history.Faults() {
			all = append(all, api.NewAlarm(alarm.ConfigApply, api.Alarm{Text: fault, Advice: "make paths.pki writable for the witness"}))
		}
	}
	return tracking.ByCode(all...)
}
