package daemon

import (
	"context"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/clock"
)

// watchVotePort raises an alarm while the vote port cannot be bound. This node asks its own voter without
// the port, so nothing else shows the fault here.
func (d *Daemon) watchVotePort(ctx context.Context) {
	last := ""
	for range clock.Every(ctx, time.Second) {
		if fault := d.voter.Binding().Fault; fault != last {
			last = fault
			d.listenFault("votes", fault)
		}
	}
}

// listenFault raises the alarm of a port, or ends it with "".
func (d *Daemon) listenFault(port, why string) {
	d.inLoopSoon(func() { d.alarm(string(alarm.Listen)+" "+port, api.NewAlarm(alarm.Listen, api.Alarm{Text: why})) })
}
