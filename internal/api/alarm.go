package api

import (
	"cmp"

	"srr/internal/alarm"
)

// NewAlarm sets an alarm's code, and fills in that code's default severity, advice and action unless the alarm has its
// own.
func NewAlarm(code alarm.Code, a Alarm) Alarm {
	k := alarm.Of(code)
	a.Code = string(code)
	a.Severity = cmp.Or(a.Severity, k.Severity)
	if a.Advice == "" {
		a.Advice, a.Action = k.AdviceFor(a.Service, a.RouterID.String()), cmp.Or(a.Action, alarmAction(code, a.Service))
	}
	return a
}
