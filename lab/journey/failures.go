package journey

import (
	"context"
	"errors"
	"fmt"
)

// The scripts of a failing monitor.
const (
	filesystemAgent = "/usr/lib/ocf/resource.d/heartbeat/Filesystem"
	// The agent notes its starts and stops, and its monitor fails while /run/fail-monitor exists, until the next stop.
	instrumentAgent = `cp -p ` + filesystemAgent + ` /root/Filesystem
cat >/root/instrument <<'END'
case $1 in
start|stop) rm -f /run/fail-monitor; echo "files $1" >>/run/order ;;
monitor) [ ! -e /run/fail-monitor ] || exit 1 ;;
esac
END
sed -i '1r /root/instrument' ` + filesystemAgent
	restoreAgent = "mv /root/Filesystem " + filesystemAgent + "; sync"
	// The recorder keeps no file open, so the agent does not find it, and it would write below the mount point.
	installRecorder = `cat >/usr/local/bin/recorder <<'END'
#!/bin/sh
trap 'echo "recorder stop" >>/run/order; exit 0' TERM
echo "recorder start" >>/run/order
n=0
while sleep 0.2; do
	n=$((n + 1))
	echo "$$-$n" >>/srv/data/records && echo "$$-$n" >>/run/acknowledged
done
END
chmod 755 /usr/local/bin/recorder`
	// It is not critical, so that its removal leaves the group running.
	defineRecorder = `cat >/root/recorder.yaml <<'END'
services:
  recorder: {group: store, nodes: [n1, n2], exclusion: strict, critical: false, depends-on: [files], run: [/usr/local/bin/recorder]}
END
srrctl config apply /root/recorder.yaml --yes`
	// A bind mount of the root shows what is below the mount point.
	checkRecords = `mkdir -p /run/root; mount --bind / /run/root; below=$(ls -A /run/root/srv/data); umount /run/root
test -z "$below"
test -s /run/acknowledged
test -z "$(grep -vxFf /srv/data/records /run/acknowledged)"`
)

// failMonitor checks that the restart of a mount stops its dependent first and starts it last, on the same guest.
func (d *sharedDisk) failMonitor(name, standby string) task {
	awaits := func(command, text string) task {
		return func(ctx context.Context) error { return d.await(ctx, name, command, text) }
	}
	const order = "recorder stop,files stop,files start,recorder start"
	return func(ctx context.Context) error {
		before := d.shared.findings().mounts
		err := inOrder(ctx,
			d.on(name, installRecorder), d.on(standby, installRecorder), d.on(name, instrumentAgent),
			d.on(name, defineRecorder), awaits("test -s /run/acknowledged && echo recording", "recording"),
			awaits("srrctl status", "3 protected"),
			d.on(name, ": >/run/order; touch /run/fail-monitor"),
			awaits("cat /run/order", "recorder start"),
			awaits("cut -d- -f1 /run/acknowledged | uniq | wc -l", "2"), // the second process has written
			d.on(name, `paste -sd, /run/order; test "$(paste -sd, /run/order)" = '`+order+`'`),
			func(ctx context.Context) error { return d.writtenBy(ctx, name) },
			d.on(name, "srrctl config remove recorder --yes"),
			awaits("tail -n 1 /run/order", "recorder stop"),
			d.on(name, checkRecords), d.on(name, restoreAgent), d.protected(name),
		)
		if mounts := d.shared.findings().mounts - before; err == nil && mounts != 1 {
			err = fmt.Errorf("the file system was mounted %d times, want once", mounts)
		}
		return err
	}
}

// failUnmount moves the group away from a busy mount, and waits until on-stop-failure: fence takes effect.
func (d *sharedDisk) failUnmount(name, standby string) task {
	return func(ctx context.Context) error {
		if err := d.on(name, pinMount)(ctx); err != nil {
			return err
		}
		if err := d.on(name, "srrctl move store "+standby)(ctx); err != nil {
			return err
		}
		return errors.Join(d.await(ctx, name, "srrctl events --all", "is to be fenced"), d.shared.findings().err())
	}
}

// moveTo moves the group in order.
func (d *sharedDisk) moveTo(name string) task {
	return func(ctx context.Context) error {
		return inOrder(ctx,
			d.on(name, "srrctl move store "+name+" --timeout 5m"),
			func(ctx context.Context) error { return d.writtenBy(ctx, name) },
		)
	}
}
