package fencing

import (
	"context"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/frr/doctor"
	"srr/internal/lease"
)

// View returns the devices for a snapshot. It is called in the loop.
func (f *Fencing) View() (all []api.FenceDevice) {
	for _, d := range f.devices {
		v := api.FenceDevice{Node: d.Node, Agent: d.Agent, Power: string(d.power), Fault: d.testFault(), Verified: d.status.Verification == lease.Verified}
		if d.testedAt != 0 {
			v.TestedAt = subsystem.WallTime(d.testedAt)
		}
		all = append(all, v)
	}
	return all
}

// Alarms implements subsystem.Subsystem.
func (f *Fencing) Alarms() (all []subsystem.Alarm) {
	raise := func(code alarm.Code, node, text string) {
		all = append(all, subsystem.Alarm{Key: string(code) + " " + node, Alarm: api.NewAlarm(code, api.Alarm{Text: text})})
	}
	if f.hostFault != "" {
		raise(alarm.FenceDevice, f.host.Config().Name, "the fence device of this node cannot be verified without a host ID: "+f.hostFault)
	}
	for _, d := range f.devices {
		if problem := d.problem(); problem != "" {
			raise(alarm.FenceDevice, d.Node, "the fence device of "+d.Node+" "+problem)
		}
		if d.failure != "" {
			raise(alarm.FencingFailed, d.Node, d.failure)
		}
	}
	return all
}

// Diagnose implements subsystem.Subsystem.
func (f *Fencing) Diagnose(ctx context.Context, r *subsystem.Report) error {
	return f.host.InLoop(ctx, func() {
		for i, v := range f.View() {
			finding := doctor.Finding{Name: "fence-device", On: v.Node, Level: doctor.OK, Is: v.Agent + " is " + v.State()}
			if problem := f.devices[i].problem(); problem != "" {
				finding.Is = v.Agent + " " + problem
			}
			if !v.Ready() {
				finding.Level, finding.Want = doctor.Warn, "a verified device that passes its test"
				finding.Gain = "strict services fail over before their leases expire"
			}
			r.Add(finding)
		}
	})
}
