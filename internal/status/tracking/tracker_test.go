package tracking

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/identity"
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

// The repair of one certificate must not make the alarm of another one look new.
func TestCertificatesKeepTheirKeys(t *testing.T) {
	warnings := []identity.Warning{{Subject: "node.crt", Text: "expires"}, {Subject: "ca.crt", Text: "expires"}}
	if before, after := Certificates(warnings, time.Time{}), Certificates(warnings[1:], time.Time{}); before[1].Key != after[0].Key {
		t.Errorf("%q becomes %q", before[1].Key, after[0].Key)
	}
}
