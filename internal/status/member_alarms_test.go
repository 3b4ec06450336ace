package status

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/medium"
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

// While the alarms of many services end one by one, each snapshot has another one that represents them.
func TestChangingAlarmsFloodFewRecords(t *testing.T) {
	began := time.Unix(1e9, 0)
	var alarms []api.Alarm
	for i := range 100 {
		alarms = append(alarms, api.NewAlarm(alarm.Address, api.Alarm{Since: began, Service: fmt.Sprint("s", i)}))
	}
	var p AlarmPublisher
	records := 0
	for i := range alarms {
		if _, changed := p.Update(alarms[i:], began.Add(time.Minute+time.Duration(i)*100*time.Millisecond)); changed {
			records++
		}
	}
	if records != 5 {
		t.Errorf("%d records in 10 s, want 5", records)
	}
}

// Every OSPF router can read the records.
func TestPublishedAlarmsQuoteNoConfiguration(t *testing.T) {
	began := time.Unix(1e9, 0)
	for _, code := range []alarm.Code{alarm.NotInForce, alarm.Doubtful, alarm.Unexamined, alarm.ConfigApply, alarm.Check, alarm.FenceDevice, alarm.FencingFailed} {
		a := api.NewAlarm(code, api.Alarm{Since: began, Text: `run "db --password secret"`})
		published, _ := new(AlarmPublisher).Update([]api.Alarm{a}, began.Add(time.Minute))
		if text := published[0].Text; text == "" || strings.Contains(text, "secret") {
			t.Errorf("%s is published as %q, want a text that quotes nothing", code, text)
		}
	}
}
