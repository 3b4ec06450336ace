//go:build lab

package machine

import (
	"fmt"
	"strings"
	"testing"
)

// TestSlowDaemonReload: the postinst of any package may reload systemd. That sends signals for every unit, and here
// blocks systemd for six seconds. SRR's own postinst then restarts srrd, which here takes
// more than half a lease. A strict service keeps running.
func TestSlowDaemonReload(t *testing.T) {
	const units = 1000
	n := bootWithWitnesses(t, "peers: {n1: 10.71.1.1}\nservices: {db: {unit: db.service, exclusion: strict}}\n")
	n.write("/etc/systemd/system/db.service", "[Service]\nExecStart=sleep 1000\n")
	n.write("/etc/systemd/system/idle@.target", "[Unit]\nDefaultDependencies=no\n")
	var many strings.Builder
	for i := range units {
		fmt.Fprintf(&many, "Wants=idle@%d.target\n", i)
	}
	n.write("/etc/systemd/system/many.target", "[Unit]\n"+many.String())
	n.write("/etc/systemd/system/srrd.service.d/slow.conf", "[Service]\nExecStartPre=sh -c '! test -e /run/slow || sleep 5.6'\n")
	n.run("sh", "-ec", "systemctl daemon-reload; systemctl start many.target srrd")
	n.Eventually("the service did not start", func() bool { return n.property("db", "ActiveState") == "active" })
	srrd, db := n.property("srrd", "MainPID"), n.property("db", "MainPID")

	const generator = "/run/systemd/system-generators/slow"
	n.write(generator, "#!/bin/sh\nsleep 6\n")
	n.run("chmod", "+x", generator)
	before := n.reads(srrd)
	n.run("systemctl", "daemon-reload")
	if now := n.property("srrd", "MainPID"); now != srrd {
		t.Fatalf("srrd was process %s before the reload, and is %s", srrd, now)
	}
	// Read calls measure the work that starves srrd on a slow host, independently of this host's speed.
	if each := (n.reads(srrd) - before) / units; each > 20 {
		t.Errorf("the reload cost srrd %d system calls for each unit of the host", each)
	}
	n.write("/run/slow", "")
	n.run("systemctl", "restart", "srrd")
	if now := n.property("db", "MainPID"); now != db {
		t.Errorf("the service was process %s, and is %s", db, now)
	}
}

// reads returns how many read system calls a process has made.
func (n *node) reads(pid string) (count int) {
	n.Helper()
	if _, err := fmt.Sscanf(n.run("grep", "syscr", "/proc/"+pid+"/io"), "syscr: %d", &count); err != nil {
		n.Fatal(err)
	}
	return count
}
