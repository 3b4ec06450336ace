// Package tracking follows the alarms of a server or a witness over time. Alarms are levels: their sources report those
// that hold, and a Tracker dates them and finds the differences.
package tracking

import (
	"log/slog"
	"maps"
	"slices"
	"time"

	"srr/internal/api"
)

// Alarm is an alarm with the key that identifies it over time and in the log: its code, and its subject if it has one.
type Alarm struct {
	Key string
	api.Alarm
}

// Change is an alarm that has begun, has another text, or is over.
type Change struct {
	Alarm
	Over bool
}

// Log writes the change to a log.
func (c *Change) Log(log *slog.Logger) {
	if c.Over {
		log.Info("alarm is over", "what", c.Key)
	} else {
		log.Warn("alarm", "what", c.Key, "why", c.Text)
	}
}

// Tracker remembers the alarms of its last update. The zero value has none.
type Tracker struct{ raised map[string]api.Alarm }

// Update replaces the alarms. It returns them sorted by key, and the changes since the last update. An alarm without
// Since gets the time of the update that first had its key.
func (t *Tracker) Update(now time.Time, alarms []Alarm) (current []api.Alarm, changes []Change) {
	before := t.raised
	t.raised = make(map[string]api.Alarm, len(alarms))
	for _, a := range alarms {
		if a.Since.IsZero() {
			a.Since = before[a.Key].Since
		}
		if a.Since.IsZero() {
			a.Since = now
		}
		t.raised[a.Key] = a.Alarm
	}
	for _, key := range slices.Sorted(maps.Keys(t.raised)) {
		a := t.raised[key]
		current = append(current, a)
		if a.Text != before[key].Text {
			changes = append(changes, Change{Alarm: Alarm{key, a}})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if _, lasts := t.raised[key]; !lasts {
			changes = append(changes, Change{Alarm: Alarm{key, before[key]}, Over: true})
		}
	}
	return current, changes
}
