package status

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/medium"
	"srr/internal/status/alarm"
)

func TestPublishedAlarmsAreBounded(t *testing.T) {
	began := time.Unix(1e9, 0)
	var alarms []api.Alarm
	for _, k := range alarm.Kinds {
		for i := range 50 {
			alarms = append(alarms, api.NewAlarm(k.Code, api.Alarm{Since: began, Service: fmt.Sprint("s", i), Text: strings.Repeat("é", 500)}))
		}
	}
	published, _ := new(AlarmPublisher).Update(alarms, began.Add(time.Minute))
	if len(published) != medium.MaxAlarms {
		t.Fatalf("%d alarms are published, want %d", len(published), medium.MaxAlarms)
	}
	if last := published[medium.MaxAlarms-1]; last.Severity != medium.AlarmCritical {
		t.Errorf("the last is %+v, want only critical ones", last)
	}
	if published[0].Count != 50 {
		t.Errorf("the first stands for %d alarms, want 50", published[0].Count)
	}
}

func TestAlarmsArePublishedRarely(t *testing.T) {
	began := time.Unix(1e9, 0)
	var p AlarmPublisher
	var changes []int
	for second := range 100 {
		var alarms []api.Alarm
		if second < 90 {
			alarms = append(alarms, api.NewAlarm(alarm.Certificate, api.Alarm{Since: began, Text: fmt.Sprint("for ", second, " s")}))
		}
		if _, changed := p.Update(alarms, began.Add(time.Duration(second)*time.Second)); changed {
			changes = append(changes, second)
		}
	}
	if got := fmt.Sprint(changes); got != "[2 62 90]" {
		t.Errorf("records at the seconds %s, want one when the alarm has lasted, one a minute later, and one at its end", got)
	}
}
