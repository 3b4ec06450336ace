package tracking

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"srr/internal/api"
)

func TestTracker(t *testing.T) {
	var tracker Tracker
	start := time.Unix(1000, 0)
	disk := func(text string) api.Alarm { return api.Alarm{Code: "disk", Text: text} }
	for i, step := range []struct {
		alarms  []api.Alarm
		changes []string
	}{
		{[]api.Alarm{disk("full")}, []string{"disk: full, over false"}},
		{[]api.Alarm{disk("full")}, nil},
		{[]api.Alarm{disk("slow"), disk("hot")}, []string{"disk: slow, over false", "disk 2: hot, over false"}},
		{nil, []string{"disk: slow, over true", "disk 2: hot, over true"}},
	} {
		current, changes := tracker.Update(start.Add(time.Duration(i)*time.Second), ByCode(step.alarms...))
		var got []string
		for _, c := range changes {
			got = append(got, fmt.Sprintf("%s: %s, over %t", c.Key, c.Text, c.Over))
		}
		if !slices.Equal(got, step.changes) {
			t.Errorf("step %d: %q, want %q", i, got, step.changes)
		}
		if len(current) != len(step.alarms) || len(current) > 0 && !current[0].Since.Equal(start) {
			t.Errorf("step %d: %+v", i, current)
		}
	}
}
