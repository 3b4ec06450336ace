//go:build lab

package strict

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"srr/lab/cluster"
	"srr/lab/labtest"
)

// unstoppable is an agent whose stop fails once it has been started on a host, if the file "broken" exists.
const unstoppable = `#!/bin/sh
active=DIR/active-$SRR_NODE
case $1 in
start) touch "$active" ;;
stop) [ ! -e "$active" ] || { [ ! -e DIR/broken ] && rm "$active"; } ;;
esac
`

// TestStopFailureIsFenced: a peer powers off the node that cannot stop a service, and takes over.
func TestStopFailureIsFenced(t *testing.T) {
	const volume = "volume"
	b := newBMC(t)
	labtest.Must(t, b.write(volume, strings.ReplaceAll(unstoppable, "DIR", b.dir)))
	f := newFixture(t, Options{Lease: fencingLease, Fencing: b.section(), More: []cluster.Service{{
		Name: volume, On: cluster.Equal(first, second),
		Settings: []string{fmt.Sprintf("exec: %q", b.path(volume)), "primitives: [start, stop]", "exclusion: strict", "on-stop-failure: fence"},
	}}})
	active := func(host string) bool {
		_, err := os.Stat(b.path("active-" + host))
		return err == nil
	}
	b.start(f)
	f.Srrctl(second, "reload-config") // which tests the device
	f.AwaitSrrctl(second, "is not verified", "status")
	f.ExpectSrrctl(second, 0, "its fence device is verified", "fence", first, "--yes")
	f.Must(os.RemoveAll(b.path("active-" + first)))
	f.ExpectSrrctl(second, 0, "is powered on", "fence", first, "--on")
	f.Must(f.Gather(f.Ctx, first))
	f.awaitProtection("")
	f.ExpectSrrctl(second, 0, "", "move", volume, first, "--timeout", "1m")

	f.Must(b.write("broken", ""))
	f.ExpectSrrctl(second, 0, "", "move", volume, second)
	f.AwaitSrrctl(first, "failed held", "status")
	f.Eventually("the holder is off", func() bool {
		if active(second) && !f.Lab.Off(first) {
			f.Fatal("it is active on both nodes")
		}
		return f.Lab.Off(first)
	})
	f.Eventually("the standby takes over", func() bool { return active(second) })
	f.AwaitSrrctl(second, "is powered on", "fence", first, "--on") // it is refused until the operation has ended
	f.AwaitSrrctl(first, "is to be fenced", "events", "--all")
}
