//go:build lab

package machine

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	srrdPath   = "/opt/srr/sbin/srrd"
	srrctlPath = "/opt/srr/bin/srrctl"
)

// deviceService opens a device that the DevicePolicy= of srrd.service forbids.
const deviceService = `services: {reader: {run: [/bin/sh, -c, "exec sleep 1000 3</run/device"]}}`

// bootLayout boots a node whose systemd uses "hybrid" or "legacy" control groups. Only a host that has version 1
// hierarchies itself can do that.
func bootLayout(t *testing.T, layout string) *node {
	t.Helper()
	var groups []string
	for _, hierarchy := range []string{"/sys/fs/cgroup/devices", "/sys/fs/cgroup/systemd"} {
		if _, err := os.Stat(filepath.Join(hierarchy, "tasks")); err != nil {
			t.Skipf("this host has no control groups v1 at %s", hierarchy)
		}
		dir, err := os.MkdirTemp(hierarchy, groupPrefix)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := removeTree(dir); err != nil {
				t.Error(err)
			}
		})
		groups = append(groups, dir)
	}
	t.Setenv("SRR_LAB_CGROUP_LAYOUT", layout)
	t.Setenv("SRR_LAB_CGROUPS_V1", strings.Join(groups, " "))
	return bootNode(t)
}

// installAlone installs srrd as the only node of a cluster without OSPF.
func (n *node) installAlone(services string) {
	n.Helper()
	n.install()
	n.run("ip", "link", "add", "lan", "up", "type", "veth", "peer", "name", "wire")
	n.run("ip", "addr", "add", "192.0.2.1/24", "dev", "lan")
	n.run("ip", "link", "set", "wire", "up")
	n.run(srrdPath, "init", "--yes", "--force", "--cluster", "shop", "--peers", "n1=192.0.2.1")
	n.write("/etc/srr/conf.d/services.yaml", services)
}

// awaitOutput waits until a command prints a text, whatever its exit code, and returns all that it prints.
func (n *node) awaitOutput(want string, argv ...string) (out string) {
	n.Helper()
	n.Eventually(fmt.Sprintf("%v does not print %q", argv, want), func() bool {
		out, _ = n.m.Run(n.Context(), argv...)
		return strings.Contains(out, want)
	})
	return out
}

// TestHybridCgroups: the device policy of srrd.service applies to srrd, but not to its services.
func TestHybridCgroups(t *testing.T) {
	n := bootLayout(t, "hybrid")
	n.installAlone(deviceService)
	n.run("mknod", "/run/device", "c", "1", "11") // the kernel's messages
	if out := n.run(srrdPath, "check-config"); !strings.Contains(out, "hybrid control groups") {
		t.Errorf("check-config: %s", out)
	}
	n.run("systemctl", "start", "srrd")
	n.awaitOutput("active/started", srrctlPath, "services", "-o", "json")
	const processes = "/sys/fs/cgroup/unified/srr/reader/service/cgroup.procs"
	pid := n.run("cat", processes)
	n.Eventually("a thread of srrd has left its device policy", func() bool {
		groups, err := n.m.Run(n.Context(), "sh", "-c", `grep -h :devices: /proc/"$0"/task/*/cgroup | sort -u`, n.property("srrd", "MainPID"))
		return err == nil && strings.Count(groups, "\n") == 1 && strings.HasSuffix(groups, "/srrd.service\n")
	})
	n.run("systemctl", "daemon-reload")
	n.run("systemctl", "restart", "srrd")
	n.awaitOutput("active/started", srrctlPath, "services", "-o", "json")
	if now := n.run("cat", processes); now != pid {
		t.Errorf("the service had process %s, and has %s after a restart of srrd", pid, now)
	}
	n.awaitOutput(":devices:/system.slice\n", "cat", "/proc/"+pid+"/cgroup")
	n.awaitOutput("advice   control-groups", srrctlPath, "doctor")
}

// TestHybridCgroupsHelpers: the enforcer, the mirror process and services that start concurrently are all outside the
// device policy.
func TestHybridCgroupsHelpers(t *testing.T) {
	n := bootLayout(t, "hybrid")
	services := "services:\n  disk: {mirror: {device: /run/disk.img, socket: /run/disk.sock}, exclusion: strict}\n"
	groups := []string{"srr-fence", "srr-mirror"}
	for i := range 12 {
		services += fmt.Sprintf("  job%d: {run: [/bin/sleep, '1000']}\n", i)
		groups = append(groups, fmt.Sprintf("srr/job%d/service", i))
	}
	n.installAlone(services)
	n.run("truncate", "--size", "64M", "/run/disk.img")
	n.write("/etc/srr/srr.yaml", "cluster: shop\nnode: {name: n1}\npeers: {n1: 192.0.2.1}\nquorum: {voters: {n1: 192.0.2.1, w1: 192.0.2.2, w2: 192.0.2.3}}\n")
	n.run("systemctl", "start", "srrd")
	for _, group := range groups {
		const devicesOf = `read pid </sys/fs/cgroup/unified/"$0"/cgroup.procs && cat /proc/"$pid"/cgroup`
		if out := n.awaitOutput(":devices:", "sh", "-c", devicesOf, group); !strings.Contains(out, ":devices:/system.slice\n") {
			t.Errorf("%s is in:\n%s", group, out)
		}
	}
}

// TestLegacyCgroups: every command names the remedy, and systemd does not restart srrd.
func TestLegacyCgroups(t *testing.T) {
	n := bootLayout(t, "legacy")
	n.install()
	for _, argv := range [][]string{
		{srrdPath, "init", "--yes", "--force", "--router-id", "10.0.0.1"}, {srrdPath, "check-config"}, {srrctlPath, "doctor"},
	} {
		if out, err := n.m.Run(n.Context(), argv...); err == nil || !strings.Contains(out, "systemd.unified_cgroup_hierarchy=1") {
			t.Errorf("%v: %v: %s", argv, err, out)
		}
	}
	_, _ = n.m.Run(n.Context(), "systemctl", "start", "srrd")
	n.awaitOutput("failed", "systemctl", "is-active", "srrd")
	if status, restarts := n.property("srrd", "ExecMainStatus"), n.property("srrd", "NRestarts"); status != "78" || restarts != "0" {
		t.Errorf("srrd exited with %s, and was restarted %s times", status, restarts)
	}
}

// TestKernelWithoutClone3: srrd starts, and only the services that need clone3 fail their preflight. The host checks of
// doctor run without FRR.
func TestKernelWithoutClone3(t *testing.T) {
	n := bootNode(t)
	n.installAlone("services: {job: {run: [/bin/sleep, '1000']}, web: {unit: web.service}}")
	n.write("/etc/systemd/system/web.service", "[Service]\nExecStart=sleep 1000\n[Install]\nWantedBy=multi-user.target\n")
	n.write("/etc/systemd/system/srrd.service.d/old.conf", "[Service]\nSystemCallFilter=~clone3:ENOSYS\n")
	n.run("systemctl", "daemon-reload")
	n.run("systemctl", "start", "srrd")
	n.awaitOutput("ActiveState=active", "systemctl", "show", "--property=ActiveState", "web.service")
	n.run("systemctl", "enable", "web.service")
	out := n.awaitOutput("bad      preflight job: Linux", srrctlPath, "doctor")
	for _, want := range []string{"bad      kernel", "ok       systemd: systemd 2", "bad      unit-at-boot web.service", "oom-score srrd"} {
		if !strings.Contains(out, want) || strings.Contains(out, "preflight web") {
			t.Errorf("doctor lacks %q, or blames web:\n%s", want, out)
		}
	}
}

// TestFRRWithoutAPI: init leaves FRR alone, and the alarm and doctor name the same cause.
func TestFRRWithoutAPI(t *testing.T) {
	const cause, daemons = "FRR 8.5.3 is built without the OSPF API", "ospfd=yes\n"
	n := bootNode(t)
	n.install()
	n.write("/etc/frr/daemons", daemons)
	n.write("/etc/ospfd", "#!/bin/sh\necho ospfd version 8.5.3\necho configured with: --disable-ospfapi\n")
	n.run("chmod", "755", "/etc/ospfd")
	n.run("mount", "--bind", "/etc/ospfd", "/usr/lib/frr/ospfd")
	n.awaitOutput(cause, srrdPath, "init", "--frr-only", "--ospf-interface", "lo")
	if got := n.run("cat", "/etc/frr/daemons"); got+"\n" != daemons {
		t.Errorf("init changed FRR's daemons: %s", got)
	}
	n.run("systemctl", "start", "srrd")
	n.awaitOutput(cause, srrctlPath, "status", "-o", "json")
	n.awaitOutput("bad      frr: "+cause, srrctlPath, "doctor")

	// The distribution's FRR passes, both installed and running.
	n.run("umount", "/usr/lib/frr/ospfd")
	n.awaitOutput("ok       frr: FRR ", srrctlPath, "doctor")
	n.routing()
	n.run("mount", "--bind", "/etc/ospfd", "/usr/lib/frr/ospfd")
	n.awaitOutput("ok       frr: FRR ", srrctlPath, "doctor")
}
