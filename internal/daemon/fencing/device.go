package fencing

import (
	"context"
	"time"

	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/fenceagent"
	"srr/internal/lease"
)

const (
	testInterval  = time.Minute
	retryInterval = 10 * time.Second // after a test that has failed or is suspicious
	// agentTimeout limits each run of an agent in a test or a command. In a failover, the lease does.
	agentTimeout = 20 * time.Second
)

// device is the loop's state of one fence device.
type device struct {
	config.FenceDevice
	agent       *fenceagent.Agent // nil: it has not been loaded, or cannot be
	peer        lease.PeerState
	maintenance bool   // the node was in maintenance mode when it was last heard
	hostID      uint64 // as the node last reported it; 0: unknown
	status      status

	withoutID    time.Time // since when the node has been up without a host ID; zero: it has one
	unidentified bool      // that has lasted longer than a start takes

	due        time.Duration // of the next test
	testing    time.Duration // when the running test began; 0: none runs
	testedAt   time.Duration
	power      fenceagent.Power
	fault      string // of the latest test
	offWhileUp int    // tests since the last "on" that reported "off" while the node was up
	failure    string // of the latest automatic operation, until the node is up again

	requested    bool          // the node asks to be fenced
	requestBusy  bool          // an operation for that is running
	requestRetry time.Duration // earliest start of the next one
}

// contradicted reports whether the device says "off" for a running node. One such test is no evidence: the node may
// have lost its power a moment ago.
func (d *device) contradicted() bool { return d.offWhileUp >= 2 }

func (d *device) testFault() string {
	if d.fault == "" && d.contradicted() {
		return `it reports "off" while the node is up, so it may control another host`
	}
	return d.fault
}

// problem returns why the device would not shorten a failover; "" if it would, or if that is not known yet.
func (d *device) problem() string {
	verify := ": drain " + d.Node + ", then run srrctl fence " + d.Node
	switch v := d.status.Verification; {
	case d.testFault() != "":
		return "fails its test: " + d.testFault()
	case d.unidentified:
		return "cannot be used, because the node reports no host ID: upgrade it, and give it the same fencing section"
	case v == lease.Unverified:
		return "is not verified" + verify
	case v == lease.ConfigChanged:
		return "was verified with another agent or other options; use the same on all servers, or verify it again" + verify
	case v == lease.HostChanged:
		return "was verified for another host of that name" + verify
	}
	return ""
}

// noteHostID notes the ID that a running node reports.
func (d *device) noteHostID(now time.Time, id uint64) {
	if id != 0 {
		d.withoutID = time.Time{}
	} else if d.withoutID.IsZero() {
		d.withoutID = now
	}
	d.unidentified = id == 0 && now.Sub(d.withoutID) >= retryInterval
}

func (d *device) notePower(now time.Duration, p fenceagent.Power) {
	d.power, d.fault, d.testedAt = p, "", now
	if p == fenceagent.On {
		d.offWhileUp = 0
	}
}

// testIfDue starts a test. It uses the action status, because monitor does not show that the device knows the plug.
func (f *Fencing) testIfDue(now time.Duration, d *device) {
	if d.testing != 0 && now > d.testing+2*agentTimeout {
		d.power, d.fault = "", "the test does not finish; the disk of the agent or of its options file may hang"
	}
	if d.testing != 0 || now < d.due || d.status.Active {
		return
	}
	d.testing, d.due = now, now+testInterval
	go func() {
		var power fenceagent.Power
		agent, err := f.load(d)
		if err == nil {
			ctx, cancel := context.WithTimeout(f.ctx, agentTimeout)
			defer cancel()
			power, err = agent.Status(ctx)
		}
		_ = f.host.InLoop(f.ctx, func() { f.tested(d, power, err) }) // fails only when srrd exits
	}()
}

// load reads the options of a device, and uses them from then on. It must not be called in the loop.
func (f *Fencing) load(d *device) (*fenceagent.Agent, error) {
	agent, err := d.Load()
	f.host.Do(func() {
		d.agent = agent
		f.publish()
	})
	return agent, err
}

func (f *Fencing) tested(d *device, power fenceagent.Power, err error) {
	now, began := clock.SinceBoot(), d.testing
	d.testing = 0
	if d.testedAt > began || d.status.Active { // a power switch has overtaken the test
		d.due = 0
		return
	}
	d.notePower(now, power)
	switch {
	case err != nil:
		d.fault, d.due = err.Error(), min(d.due, now+retryInterval)
	case power == fenceagent.Off && d.peer == lease.PeerPresent:
		d.offWhileUp, d.due = d.offWhileUp+1, now+retryInterval
	}
	f.publish()
	f.report()
	f.host.AlarmsChanged()
}
