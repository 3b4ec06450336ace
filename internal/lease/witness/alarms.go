package witness

import (
	"maps"
	"slices"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
)

// noteRenewal records a fault of the certificate renewal; an empty text clears it.
func (w *witness) noteRenewal(subject, text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if text == "" {
		w.log.Info("alarm is over", "what", "renewal "+subject)
		delete(w.renewal, subject)
		return
	}
	w.log.Warn("alarm", "what", "renewal "+subject, "why", text)
	if w.renewal == nil {
		w.renewal = map[string]api.Alarm{}
	}
	w.renewal[subject] = api.NewAlarm(alarm.Renewal, api.Alarm{Text: text, Since: time.Now()})
}

// alarms returns the faults of this witness: its disk, its certificates and their renewal.
func (w *witness) alarms(now time.Time) (all []api.Alarm) {
	if fault := w.voter.WriteFault(); fault != "" {
		all = append(all, api.NewAlarm(alarm.Voter, api.Alarm{
			Text: "voter " + w.config.Name + " cannot write: " + fault, Advice: "free space in paths.state, or repair the disk",
		}))
	}
	for _, c := range w.identity.Warnings(now) {
		all = append(all, api.NewAlarm(alarm.Certificate, api.Alarm{Text: c.Subject + " " + c.Text, Advice: c.Advice}))
	}
	if w.history != nil {
		for _, fault := range w.history.Faults() {
			all = append(all, api.NewAlarm(alarm.ConfigApply, api.Alarm{Text: fault, Advice: "make paths.pki writable for the witness"}))
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, subject := range slices.Sorted(maps.Keys(w.renewal)) {
		all = append(all, w.renewal[subject])
	}
	return all
}
