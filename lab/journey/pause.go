package journey

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"srr/internal/api"
	"srr/lab/poll"
)

const (
	// slowSwitch outlasts a lease, and is within the timeout that the guide gives the device.
	slowSwitch = sharedLease + 5*time.Second
	// fencingLimit is for each wait in a failover with that device.
	fencingLimit = 8 * sharedLease
)

// removeFencing leaves the later faults to the watchdog.
const removeFencing = `sed -i '/fencing: required/d' /root/store.yaml
srrctl config apply /root/store.yaml --prune --yes`

// installFencing also ends the writes, since the guide stops the group and switches both guests off.
func (d *sharedDisk) installFencing(ctx context.Context) error {
	d.stopAppenders()
	return inOrder(ctx, d.on("n1", installFenceAgent), d.on("n2", installFenceAgent))
}

// activeOn moves the group, unless it has started on that guest.
func (d *sharedDisk) activeOn(name string) task {
	return func(ctx context.Context) error {
		holder, err := d.holder()
		if err != nil {
			return err
		}
		if holder == name {
			return d.writtenBy(ctx, name)
		}
		return d.moveTo(name)(ctx)
	}
}

// pauseHolder stops the active guest with its clock and its watchdog. The fence device fails until long after the
// lease, and is slow afterwards. For the observer, the guest has the mount until it loses its power.
func (d *sharedDisk) pauseHolder(name, standby string) task {
	return func(ctx context.Context) error {
		d.hypervisor.hangs.Store(true)
		d.hypervisor.slow.Store(true)
		if err := d.guests[name].Pause(); err != nil {
			return err
		}
		if err := d.awaitBlocked(ctx, standby); err != nil {
			return err
		}
		d.hypervisor.hangs.Store(false)
		ctx, cancel := context.WithTimeout(ctx, fencingLimit)
		defer cancel()
		if err := d.writtenBy(ctx, standby); err != nil {
			return err
		}
		d.stopWriting[name]()
		fmt.Fprintf(d.Out, "        the device failed %d times; %s mounted %.1f s after it had switched %s off\n",
			d.hypervisor.failedOffs.Load(), standby, d.shared.findings().gap.Seconds(), name)
		return nil
	}
}

// awaitBlocked waits for the standby's alarm, and then gives it another lease in which it must not mount.
func (d *sharedDisk) awaitBlocked(ctx context.Context, standby string) error {
	ctx, cancel := context.WithTimeout(ctx, fencingLimit)
	defer cancel()
	err := inOrder(ctx,
		func(ctx context.Context) error { return d.awaitSnapshot(ctx, standby, checkAwaitsFencing) },
		func(ctx context.Context) error { return poll.Sleep(ctx, sharedLease) },
		func(ctx context.Context) error { return d.await(ctx, standby, "srrctl status", "confirm-stopped") },
	)
	if err := errors.Join(d.shared.findings().err(), err); err != nil {
		return err
	}
	if d.hypervisor.failedOffs.Load() == 0 {
		return errors.New("the failing device was never asked to switch off, want at least one attempt")
	}
	return nil
}

func checkAwaitsFencing(s *api.Snapshot) error {
	for _, a := range s.Alarms {
		switch {
		case a.Code != "awaiting-fencing":
		case a.Severity != api.Critical:
			return fmt.Errorf("the alarm %s has the severity %v, want critical", a.Code, a.Severity)
		case !strings.Contains(a.Text, errHypervisorHangs.Error()):
			return fmt.Errorf("the alarm says %q, want the device's error %q", a.Text, errHypervisorHangs)
		default:
			return nil
		}
	}
	return fmt.Errorf("the alarms are %+v, want awaiting-fencing", s.Alarms)
}

// unfence brings a fenced guest back as the standby.
func (d *sharedDisk) unfence(name, holder string) task {
	return func(ctx context.Context) error {
		err := inOrder(ctx, d.on(holder, "srrctl fence "+name+" --on"), d.protected(name), d.paired(sharedServers))
		if err != nil {
			return err
		}
		d.stopWriting[name] = d.appender.start(d.lifetime, name, d.hosts[name])
		return d.writtenBy(ctx, holder)
	}
}
