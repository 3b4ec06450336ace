package fencing

import (
	"slices"
	"time"

	"srr/internal/fencing/fenceagent"
	"srr/internal/lease"
)

// fenceIfRequested powers off a node that asks for it, because it cannot stop a service (on-stop-failure: fence). That
// node still renews its leases, so the operation is that of srrctl fence: it changes nothing if the device fails.
func (f *Fencing) fenceIfRequested(now time.Duration) {
	d := f.requester(now)
	if d == nil {
		return
	}
	d.requestBusy = true
	go func() {
		_, err := f.powerOff(f.ctx, d)
		f.host.Do(func() { f.requestEnded(d, err) })
	}()
}

// requester returns the device to use now, or nil. Nodes that ask at the same time agree on one of them first.
func (f *Fencing) requester(now time.Duration) *device {
	requests := func(d *device) bool { return d.requested }
	i := slices.IndexFunc(f.devices, requests)
	if i < 0 || slices.ContainsFunc(f.devices[i+1:], requests) {
		return nil
	}
	d := f.devices[i]
	usable := d.status.Verification == lease.Verified && d.obstacle() == ""
	if !usable || d.power == fenceagent.Off || d.requestBusy || d.status.Active || now < d.requestRetry {
		return nil
	}
	return d
}

func (f *Fencing) requestEnded(d *device, err error) {
	d.requestBusy = false
	d.requestRetry = f.host.SinceBoot() + retryInterval
	if err != nil {
		d.noteFailure(d.Node + " cannot stop a service, and has asked to be fenced: " + err.Error())
		f.host.AlarmsChanged()
	}
}
