package journey

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"srr/lab/poll"
)

// watchdogIs waits until the kernel of a guest reports a device as active or inactive.
func (d *sharedDisk) watchdogIs(name string, device int, state string) task {
	return func(ctx context.Context) error {
		return d.await(ctx, name, fmt.Sprintf("echo is $(</sys/class/watchdog/watchdog%d/state)", device), "is "+state)
	}
}

// replaceProcesses checks that the active guest keeps its mount and its armed watchdog while srrd and the enforcer are replaced.
func (d *sharedDisk) replaceProcesses(ctx context.Context) error {
	const (
		note     = "old=$(" + findEnforcer + ")\n"
		replaced = "\nuntil new=$(" + findEnforcer + `) && [ "$new" != "$old" ]; do sleep 1; done
grep -x active /sys/class/watchdog/watchdog0/state`
	)
	name, err := d.holder()
	if err != nil {
		return err
	}
	before := d.shared.findings().mounts
	written := func(ctx context.Context) error { return d.writtenBy(ctx, name) }
	err = inOrder(ctx,
		func(ctx context.Context) error { return d.deliver(ctx, nextVersion) }, d.protected(name),
		d.on(name, "systemctl restart srrd"), d.protected(name), written,
		d.on(name, note+"apt-get install -y --no-install-recommends ./srr_*.deb"+replaced), d.protected(name), written,
		d.on(name, note+"kill -KILL $old"+replaced),
		func(ctx context.Context) error { return poll.Sleep(ctx, sharedLease) }, // a reset would come within this time
		d.on(name, "grep -x active /sys/class/watchdog/watchdog0/state"), written,
	)
	if err == nil && d.shared.findings().mounts != before {
		err = errors.New("the file system was mounted again")
	}
	return err
}

// refusals checks on a guest whose srrd is stopped that unusable devices are refused with the place and the remedy.
func (d *sharedDisk) refusals(name string) task {
	const systemd = "echo RuntimeWatchdogSec=%d >>/etc/systemd/system.conf; systemctl daemon-reexec"
	refused := func(edit string, words ...string) task {
		return func(ctx context.Context) error {
			out, err := d.shell(ctx, name, "sed '"+edit+"' /etc/srr/srr.yaml >/etc/srr/bad.yaml; ! srrd check-config --config /etc/srr/bad.yaml")
			for _, want := range append(words, "bad.yaml:") {
				if err == nil && !strings.Contains(out, want) {
					err = fmt.Errorf("the refusal lacks %q:\n%s", want, out)
				}
			}
			return err
		}
	}
	return func(ctx context.Context) error {
		return inOrder(ctx,
			d.on(name, fmt.Sprintf(systemd, 60)),
			refused("", "systemd holds /dev/watchdog", "RuntimeWatchdogSec=0"),
			d.on(name, fmt.Sprintf(systemd, 0)+"; srrd check-config"), // that remedy
			d.watchdogIs(name, 0, "inactive"),
			d.on(name, "modprobe softdog nowayout=1"),
			refused("$a watchdog-device: /dev/watchdog1", "nowayout set", "nowayout=0"),
			d.on(name, "rmmod softdog"), // fails if the device was opened
			// The chipset's iTCO cannot do 1 s, which its driver reveals only when the timeout is set. A tolerance
			// would extend the lease, and with it that timeout.
			d.on(name, `modprobe lpc_ich; modprobe iTCO_wdt; udevadm settle; cp /etc/srr/srr.yaml good.yaml
sed -i '/^tolerance:/d; s/stop-time: .*/lease: 3s/; $a watchdog-device: /dev/watchdog1' /etc/srr/srr.yaml; systemctl start srrd`),
			func(ctx context.Context) error {
				return d.await(ctx, name, "srrctl status", "cannot use a timeout of 1s")
			},
			d.watchdogIs(name, 1, "inactive"),
			d.on(name, "cp good.yaml /etc/srr/srr.yaml; systemctl stop srrd"),
		)
	}
}
