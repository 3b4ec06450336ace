package journey

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/base/tolerance"
	"srr/lab/guest"
	"srr/lab/manual"
	"srr/lab/poll"
)

// sharedDiskChapter is the title of the guide in docs/fencing.md.
const sharedDiskChapter = "Shared disks"

// The settings of that guide.
const (
	sharedStopTime  = 14 * time.Second
	sharedLease     = sharedTolerance + tolerance.RenewalMargin + sharedStopTime + tolerance.KillMargin
	sharedTolerance = 10 * time.Second
)

var sharedServers = []string{"n1", "n2"}

// The scripts of faults, for guests only.
const (
	// With kernel.panic=0 the kernel does not reboot by itself.
	panicKernel = "sysctl kernel.panic=0; (sleep 1; echo c >/proc/sysrq-trigger) >/dev/null 2>&1 &"
	// The agent kills the processes that use a mount, but a loop device belongs to the kernel.
	pinMount     = "modprobe loop; truncate -s 1M /srv/data/pin; losetup -f /srv/data/pin; ! umount /srv/data"
	findEnforcer = "pgrep -f '[f]ence-helper'"
	killSRR      = `mkdir -p /run/systemd/system/srrd.service.d
printf '[Service]\nRestart=no\n' >/run/systemd/system/srrd.service.d/journey.conf
systemctl daemon-reload
enforcer=$(` + findEnforcer + `)
kill -KILL $(systemctl show --value -p MainPID srrd) $enforcer`
)

// sharedDisk is the journey of the guide for shared disks.
type sharedDisk struct {
	*site
	appender   appender
	hypervisor *hypervisor
	// stopWriting ends the appender on a guest.
	stopWriting map[string]func()
	// lifetime ends with the journey.
	lifetime context.Context
}

// SharedDisk follows the guide, and injects faults while the guests write. It fails if the file system is mounted twice,
// loses an acknowledged write or is damaged. At the end it turns the watchdog off, and must see a double mount.
func SharedDisk(ctx context.Context, o Options) (err error) {
	d := &sharedDisk{appender: appender{acknowledged: map[string][]string{}}, stopWriting: map[string]func(){}, lifetime: ctx}
	sections, err := manual.ReadChapter(o.Page, sharedDiskChapter)
	if err == nil {
		err = unmatched(sections, d.hooks())
	}
	if err != nil {
		return err
	}
	d.site, err = newSite(ctx, o, topology("shared-disk", sharedServers, nil))
	if err != nil {
		return err
	}
	defer func() { d.stopAppenders(); err = errors.Join(err, d.lab.SaveLogs(d.Logs), d.close()) }()
	d.disks, d.shared = nil, newMountObserver(guest.NewDisk(nil, dataSize))
	if err = d.travel(ctx, sections); err != nil && ctx.Err() == nil {
		d.dump()
	}
	return err
}

// hooks by the titles of the page's sections.
func (d *sharedDisk) hooks() map[string]hook {
	return map[string]hook{
		"Move the disk":          {after: d.startAppenders},
		"Test the watchdog":      {before: d.resetBy("n2", d.on("n2", panicKernel)), after: d.recovered("n2", "n1")},
		"Fence virtual machines": {before: d.installFencing},
	}
}

func (d *sharedDisk) travel(ctx context.Context, sections []manual.Section) (err error) {
	if err := d.phase(ctx, "Boot", d.boot); err != nil {
		return err
	}
	d.hypervisor, err = startHypervisor(ctx, d.site)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.hypervisor.close()) }()
	if err := d.follow(ctx, sections, d.hooks()); err != nil {
		return err
	}
	const softdog = "modprobe softdog; echo 'watchdog-device: /dev/watchdog1' >>/etc/srr/srr.yaml; srrctl reload-config"
	for _, p := range []struct {
		title string
		work  []task
	}{
		{"Pause the active guest, with a slow fence device that fails at first", []task{
			d.restartAppenders, d.activeOn("n2"), d.protected("n1"), d.paired(sharedServers),
			d.pauseHolder("n2", "n1"), d.unfence("n2", "n1"),
		}},
		{"Remove the fence devices", []task{d.on("n1", removeFencing), d.protected("n2")}},
		{"Partition with a busy mount", []task{
			d.on("n1", pinMount), d.resetBy("n1", d.isolate("n1")), d.recovered("n1", "n2", d.clearFailedStop("n1")),
		}},
		{"Kill all SRR processes", []task{d.resetBy("n2", d.on("n2", killSRR)), d.recovered("n2", "n1")}},
		{"Kill all SRR processes, with softdog", []task{
			d.on("n1", softdog), d.watchdogIs("n1", 1, "active"), d.watchdogIs("n1", 0, "inactive"),
			d.on("n1", "sed -i /^watchdog-device/d /etc/srr/srr.yaml; sync"), // for the next boot
			d.resetBy("n1", d.on("n1", killSRR)), d.recovered("n1", "n2"),
		}},
		{"Fail the monitor of the mount", []task{d.failMonitor("n2", "n1")}},
		{"Fail the unmount in a move", []task{
			d.resetBy("n2", d.failUnmount("n2", "n1")), d.recovered("n2", "n1", d.clearFailedStop("n2")), d.moveTo("n2"),
		}},
		{"Check the file system", []task{d.check("n2")}},
		{"Refuse unusable devices", []task{d.refusals("n1")}},
		{"Restart and upgrade srrd, and kill the enforcer", []task{d.resume, d.replaceProcesses}},
		{"Kill all SRR processes without a watchdog, which must mount it twice", []task{d.control}},
	} {
		if err := d.phase(ctx, p.title, p.work...); err != nil {
			return err
		}
	}
	return nil
}

func (d *sharedDisk) startAppenders(ctx context.Context) error {
	if err := d.on("n2", "mkdir "+appendDirectory+"; touch "+appendFile+"; sync")(ctx); err != nil {
		return err
	}
	for _, name := range sharedServers {
		d.stopWriting[name] = d.appender.start(d.lifetime, name, d.hosts[name])
	}
	return d.writtenBy(ctx, "n2")
}

func (d *sharedDisk) stopAppenders() {
	for _, stop := range d.stopWriting {
		stop()
	}
}

// writtenBy waits until a guest acknowledges writes, and the observer sees its mount. So an observer that sees nothing
// cannot pass.
func (d *sharedDisk) writtenBy(ctx context.Context, name string) error {
	before := d.appender.count(name)
	err := poll.Until(ctx, 100*time.Millisecond, func() error {
		if d.appender.count(name) < before+5 && d.shared.findings().err() == nil {
			return fmt.Errorf("%s acknowledges no writes", name)
		}
		return nil
	})
	f := d.shared.findings()
	if err = errors.Join(err, f.err()); err == nil && !slices.Equal(f.holders, []string{name}) {
		err = fmt.Errorf("%s writes, but the disk shows mounts of %v", name, f.holders)
	}
	return err
}

// resetBy injects a fault, and waits until the guest is reset with the file system still mounted.
func (d *sharedDisk) resetBy(name string, fault task) task {
	return func(ctx context.Context) error {
		if err := fault(ctx); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, 3*sharedLease)
		defer cancel()
		err := d.guests[name].AwaitReset(ctx)
		f := d.shared.findings()
		if err := errors.Join(err, f.err()); err != nil {
			return err
		}
		d.shared.reset(name)
		d.stopWriting[name]()
		if !slices.Contains(f.holders, name) {
			return fmt.Errorf("%s was reset although it had unmounted", name)
		}
		return nil
	}
}

// recovered waits for the successor's writes, and brings the guest that was reset back as the standby.
func (d *sharedDisk) recovered(name, successor string, repairs ...task) task {
	return func(ctx context.Context) error {
		if err := d.writtenBy(ctx, successor); err != nil {
			return err
		}
		if err := d.alone(successor)(ctx); err != nil {
			return err
		}
		fmt.Fprintf(d.Out, "        %s mounted %.1f s after the reset of %s\n", successor, d.shared.findings().gap.Seconds(), name)
		if err := d.powerOn(ctx, name); err != nil {
			return err
		}
		d.stopWriting[name] = d.appender.start(d.lifetime, name, d.hosts[name])
		if err := inOrder(ctx, append(repairs, d.paired(sharedServers), d.protected(name))...); err != nil {
			return err
		}
		return d.writtenBy(ctx, successor)
	}
}

// clearFailedStop clears the failure, which outlasts a reset. There is none if the reset came before the stop had failed.
func (d *sharedDisk) clearFailedStop(name string) task {
	return func(ctx context.Context) error {
		return d.await(ctx, name, "srrctl clear files || true; srrctl status", "2 protected")
	}
}

// isolate cuts a guest off the LAN until its next boot.
func (d *sharedDisk) isolate(name string) task {
	return func(context.Context) error { return d.lab.Partition("A", false, name) }
}

// check stops the group, and inspects the file system on the guest that owns the volume group.
func (d *sharedDisk) check(name string) task {
	return func(ctx context.Context) error {
		d.stopAppenders()
		for _, script := range []struct{ host, text string }{
			{"n1", "systemctl stop srrd"},
			{name, "systemctl stop srrd"},
			{name, "vgchange -ay shared; e2fsck -fn /dev/shared/data"},
		} {
			if err := d.on(script.host, script.text)(ctx); err != nil {
				return err
			}
		}
		content, err := d.hosts[name].RunWith(ctx, nil, "debugfs", "-R", "cat "+strings.TrimPrefix(appendFile, "/srv/data"), "/dev/shared/data")
		if err != nil {
			return err
		}
		f, lost := d.shared.findings(), d.appender.lost(content)
		fmt.Fprintf(d.Out, "        acknowledged %d, lost %d, mounted twice %d\n", d.appender.count("n1")+d.appender.count("n2"), len(lost), f.twice)
		if len(lost) > 0 {
			err = fmt.Errorf("writes are lost, beginning with %v", lost[:min(10, len(lost))])
		}
		return errors.Join(err, f.err(), d.on(name, "vgchange -an shared")(ctx), d.watchdogIs(name, 0, "inactive")(ctx))
	}
}

// resume starts the cluster again after check.
func (d *sharedDisk) resume(ctx context.Context) error {
	for _, name := range sharedServers {
		if err := d.on(name, "systemctl start srrd")(ctx); err != nil {
			return err
		}
	}
	return d.restartAppenders(ctx)
}

// restartAppenders undoes stopAppenders, once a guest has mounted the file system.
func (d *sharedDisk) restartAppenders(ctx context.Context) error {
	if err := d.awaitMounts(ctx, 1); err != nil {
		return err
	}
	for _, name := range sharedServers {
		d.stopWriting[name] = d.appender.start(d.lifetime, name, d.hosts[name])
	}
	return nil
}

// holder returns the guest that has mounted the file system.
func (d *sharedDisk) holder() (string, error) {
	holders := d.shared.findings().holders
	if len(holders) != 1 {
		return "", fmt.Errorf("the disk shows mounts of %v, want one", holders)
	}
	return holders[0], nil
}

// control shows that the watchdog is what prevents a double mount, and that the observer detects one. It damages the
// file system.
func (d *sharedDisk) control(ctx context.Context) error {
	name, err := d.holder()
	if err != nil {
		return err
	}
	err = inOrder(ctx,
		d.on(name, "sed -i 's/^watchdog: required/watchdog: off/' /etc/srr/srr.yaml; srrctl reload-config"),
		d.watchdogIs(name, 0, "inactive"), d.on(name, killSRR),
		func(ctx context.Context) error { return d.awaitMounts(ctx, 2) },
	)
	if err != nil {
		return err
	}
	f := d.shared.findings()
	if f.twice == 0 {
		return errors.New("the observer has not counted the double mount")
	}
	fmt.Fprintf(d.Out, "        as expected, %v\n", f.err())
	return nil
}

// protected waits until a guest reports that the other could take over.
func (d *sharedDisk) protected(name string) task {
	return func(ctx context.Context) error { return d.await(ctx, name, "srrctl status", "2 protected") }
}

func (d *sharedDisk) awaitMounts(ctx context.Context, n int) error {
	return poll.Until(ctx, 100*time.Millisecond, func() error {
		if holders := d.shared.findings().holders; len(holders) != n {
			return fmt.Errorf("the disk shows mounts of %v, want %d", holders, n)
		}
		return nil
	})
}
