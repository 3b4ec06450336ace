//go:build lab

package machine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const twoServers = "peers: {n1: 10.71.1.1, n2: 10.71.1.2}\n"

// installPostgreSQL creates the instance postgresql@VERSION-main, ties it to Debian's wrapper as the package's generator
// does, and returns its unit.
func (n *node) installPostgreSQL() string {
	n.Helper()
	version := n.run("ls", "/usr/lib/postgresql")
	unit := "postgresql@" + version + "-main.service"
	n.run("sh", "-ec", `install -d -o postgres -g postgres /var/lib/postgresql /var/log/postgresql /run/postgresql /etc/postgresql
		pg_createcluster --locale C "$0" main -- --no-sync >/dev/null
		mkdir /etc/systemd/system/postgresql.service.wants
		ln -s /lib/systemd/system/postgresql@.service /etc/systemd/system/postgresql.service.wants/"$1"
		systemctl daemon-reload`, version, unit)
	return unit
}

// installNginx configures Debian's nginx.service to answer on port 80.
func (n *node) installNginx() {
	n.Helper()
	n.write("/etc/nginx/nginx.conf", "pid /run/nginx.pid;\nevents {}\nhttp { access_log off; server { listen 80; return 200; } }\n")
	n.run("mkdir", "-p", "/var/log/nginx", "/var/lib/nginx")
}

func (n *node) writeUnit(name, text string) {
	n.Helper()
	n.write("/etc/systemd/system/"+name, text)
	n.run("systemctl", "daemon-reload")
}

func (n *node) awaitState(unit, want string) {
	n.Helper()
	n.Eventually(unit+" does not become "+want, func() bool { return n.property(unit, "ActiveState") == want })
}

// wantSkipped requires that systemd does not start the unit, and says why.
func (n *node) wantSkipped(unit, when string) {
	n.Helper()
	n.run("systemctl", "start", unit)
	if state := n.property(unit, "ActiveState"); state != "inactive" && state != "failed" {
		n.Fatalf("%s: %s is %s, want its start skipped", when, unit, state)
	}
	n.awaitOutput("no-lease-on-this-node", "journalctl", "-u", unit)
}

// wantStartable requires that systemd starts the unit before long.
func (n *node) wantStartable(unit, when string) {
	n.Helper()
	n.Eventually(when+": "+unit+" cannot be started", func() bool {
		n.run("systemctl", "start", unit)
		return n.property(unit, "ActiveState") == "active"
	})
}

// awaitBar waits until systemd has the condition of a unit, and the unit is barred.
func (n *node) awaitBar(unit string) {
	n.Helper()
	n.awaitOutput("zz-srr-lease.conf", "systemctl", "show", "-P", "DropInPaths", unit)
	n.awaitOutput(unit, "ls", "/run/srr/no-lease-on-this-node")
	n.Eventually("systemd is not reloaded", func() bool {
		_, err := os.Lstat(n.m.Path("/run/srr/no-lease-on-this-node/.reload"))
		return err != nil
	})
}

// TestStrictUnitNeedsTheLease: nginx wants PostgreSQL, whose wrapper is the configured unit. As on a mirrored disk, only
// its group makes it strict.
func TestStrictUnitNeedsTheLease(t *testing.T) {
	all := bootVoters(t, 2, twoServers+`groups: {pg: {per-node: {n1: {preference: 200}}}}
services:
  disk: {group: pg, run: [/bin/sleep, "1000"], exclusion: strict}
  db: {group: pg, unit: postgresql.service, addresses: [10.71.1.81/24], depends-on: [disk]}
  web: {unit: nginx.service, addresses: [10.71.1.80/24], per-node: {n1: {preference: 200}}}
`)
	n1, n2 := all[0], all[1]
	var instance string
	for _, n := range all[:2] {
		instance = n.installPostgreSQL()
		n.installNginx()
	}
	n2.writeUnit("nginx.service.d/db.conf", "[Unit]\nWants="+instance+"\n")
	if out := n2.run(srrdPath, "check-config"); !strings.Contains(out, "pulls in "+instance+", which belongs to the service db") {
		t.Errorf("check-config prints %q, want it to name the unit that nginx pulls in", out)
	}
	n1.run("systemctl", "start", "srrd")
	n2.run("systemctl", "start", "srrd")
	n1.awaitState(instance, "active")
	n1.awaitState("nginx", "active")
	n2.awaitBar(instance)

	n1.run(srrctlPath, "move", "web", "n2", "--wait")
	n2.wantSkipped(instance, "after a move of nginx")
	if at := n2.property(instance, "InactiveExitTimestampMonotonic"); at != "0" {
		t.Errorf("n2 has started PostgreSQL at %s, want never", at)
	}

	reloads := func() int { return strings.Count(n2.run("journalctl", "_PID=1", "-o", "cat"), "Reloading") }
	before := reloads()
	n2.run("systemctl", "restart", "srrd")
	n2.wantSkipped("postgresql.service", "after a restart of srrd")
	n2.run(srrctlPath, "maintenance", "on")
	n2.wantSkipped(instance, "in maintenance mode, while n1 has the lease")
	n1.run(srrctlPath, "stop", "db")
	n2.wantStartable(instance, "in maintenance mode, while no node has the lease")
	n2.run("systemctl", "stop", instance)
	n2.run(srrctlPath, "maintenance", "off")
	n2.run(srrctlPath, "move", "db", "n2", "--wait")
	n2.awaitState(instance, "active")
	n1.awaitBar(instance)
	n1.wantSkipped(instance, "after a move of the database")
	if after := reloads(); after != before {
		t.Errorf("a restart of srrd and a move have reloaded systemd %d times, want none", after-before)
	}

	n2.writeUnit("srrd.service.d/once.conf", "[Service]\nRestart=no\n")
	n2.run("systemctl", "kill", "--kill-who=main", "-s", "KILL", "srrd")
	n2.awaitBar(instance)
	n2.Eventually("the enforcer does not stop PostgreSQL", func() bool { return n2.property(instance, "MainPID") == "0" && n2.property(instance, "Job") == "" })
	n2.wantSkipped(instance, "after the lease of a dead srrd has ended")
}

// TestConditionsAreLifted: nothing stays barred that srrd does not manage.
func TestConditionsAreLifted(t *testing.T) {
	const services = "peers: {n1: 10.71.1.1}\nservices:\n  a: {unit: a.service, exclusion: strict, activate: manual}\n"
	n := bootWithWitnesses(t, services+"  b: {unit: b.service, exclusion: strict, activate: manual}\n")
	n.writeUnit("a.service", "[Service]\nExecStart=sleep 1000\n")
	n.writeUnit("b.service", "[Service]\nExecStart=sleep 1000\n")
	n.run("systemctl", "start", "srrd")
	n.awaitBar("b.service")
	n.wantSkipped("b.service", "at first")

	n.run("sed", "-i", "/b.service/d", "/etc/srr/srr.yaml")
	n.run(srrctlPath, "reload-config")
	n.wantStartable("b.service", "after the removal of its service")
	n.Eventually("the drop-in of a removed service stays", func() bool { return n.property("b.service", "DropInPaths") == "" })

	n.run("systemctl", "stop", "srrd")
	n.wantSkipped("a.service", "while srrd is stopped")
	n.run("mv", srrdPath, srrdPath+".new")
	n.wantStartable("a.service", "after the removal of SRR")
	n.run("systemctl", "stop", "a.service")

	n.write(srrdPath, "#!/bin/sh\n[ $# = 0 ] || exit 1\nsystemd-notify --ready\nexec sleep 1000\n") // knows no subcommand
	n.run("chmod", "+x", srrdPath)
	n.wantSkipped("a.service", "before the earlier version starts")
	n.run("systemctl", "start", "--no-block", "srrd")
	n.wantStartable("a.service", "after a downgrade")
}

// TestFailedUnmountBlocksTheMove: ExecStop= of a resource fails, and systemd reports the stop job as done.
func TestFailedUnmountBlocksTheMove(t *testing.T) {
	const servers = twoServers + "tolerance: 5s\n" // a stall must not count as a loss of contact
	all := bootVoters(t, 2, servers+"services:\n  volume: {unit: volume.service, per-node: {n1: {preference: 200}}}\n")
	n1, n2 := all[0], all[1]
	for _, n := range all[:2] {
		n.run("mkdir", "-p", "/srv/data")
		n.writeUnit("volume.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=mount -t tmpfs data /srv/data\nExecStop=umount /srv/data\n")
		n.run("systemctl", "enable", "--now", "srrd")
	}
	n1.awaitState("volume", "active")
	n1.run("systemd-run", "--unit=backup", "--service-type=exec", "--working-directory=/srv/data", "sleep", "1000")
	n2.awaitOutput("Nothing is wrong", srrctlPath, "status")
	n1.awaitOutput("1 protected", srrctlPath, "status")
	_, _ = n1.m.Run(t.Context(), srrctlPath, "move", "volume", "n2") // it may report the failure
	n2.awaitOutput("started there again", srrctlPath, "status")
	n1.awaitOutput("target is busy", srrctlPath, "status")

	n2.awaitOutput("1 of 1 services run", srrctlPath, "status") // the next srrd adopts no unfinished start
	n1.run("systemctl", "restart", "srrd")
	n1.awaitOutput("confirm-stopped", srrctlPath, "status")
	n1.run(srrctlPath, "drain", "--stop", "--yes", "--no-wait") // only the second mount is unmounted
	n2.awaitOutput("waits: volume is active/failed held on n1", srrctlPath, "status")
	if at := n2.property("volume", "InactiveExitTimestampMonotonic"); at != "0" {
		t.Fatalf("n2 has mounted the volume at %s, want it to wait for n1", at)
	}
	n1.run("sh", "-ec", "systemctl stop backup; umount /srv/data")
	n1.run(srrctlPath, "confirm-stopped", "n1", "volume", "--yes")
	n2.awaitState("volume", "active")
}

// TestDeadInstanceOfAWrapper: postgresql.service stays active without its instance, whose ExecStop= fails after a crash.
func TestDeadInstanceOfAWrapper(t *testing.T) {
	all := bootVoters(t, 2, twoServers+`services:
  db: {unit: postgresql.service, exclusion: strict, restarts: {max: 1}, per-node: {n1: {preference: 200}}}
`)
	n1, n2 := all[0], all[1]
	var instance string
	for _, n := range all[:2] {
		instance = n.installPostgreSQL()
		n.run("systemctl", "enable", "--now", "srrd")
	}
	n1.awaitOutput("Nothing is wrong", srrctlPath, "status")
	first := n1.property(instance, "MainPID")
	n1.run("systemctl", "restart", instance)
	n1.run("systemctl", "kill", "-s", "KILL", instance)
	n1.awaitOutput("restarted in place", srrctlPath, "events", "--all")
	n1.awaitState(instance, "active")
	if now := n1.property(instance, "MainPID"); now == first {
		t.Errorf("the main process is still %s, want a new one", now)
	}
	n1.run("systemctl", "kill", "-s", "KILL", instance)
	n2.awaitState(instance, "active")
}

// TestFailureShowsTheLastLines: nginx has a typo in its configuration.
func TestFailureShowsTheLastLines(t *testing.T) {
	n := bootNode(t)
	n.installAlone("services:\n  web: {unit: nginx.service, addresses: [192.0.2.80/24]}\n")
	n.installNginx()
	n.run("sh", "-c", "echo 'lisen 80;' >>/etc/nginx/nginx.conf")
	n.run("systemctl", "start", "srrd")
	out := n.awaitOutput(`unknown directive "lisen"`, srrctlPath, "status")
	if !strings.Contains(out, "ExecStartPre= exited with 1") {
		t.Errorf("status prints %q, want the command that has failed", out)
	}
	out, err := n.m.Run(t.Context(), srrdPath, "init", "--yes", "--force", "--cluster", "shop", "--peers", "n1=192.0.2.1",
		"--service", "www", "--address", "192.0.2.81/24", "--command", "ngnix.service")
	if err == nil || !strings.Contains(out, "ngnix.service is not-found") {
		t.Errorf("init prints %q, want it to refuse a unit that does not exist", out)
	}
}

// TestSlowRestartIsNotInterrupted: a restart takes far longer than the first start, whoever asks for it.
func TestSlowRestartIsNotInterrupted(t *testing.T) {
	all := bootVoters(t, 2, twoServers+`services:
  web: {unit: nginx.service, addresses: [10.71.1.80/24], check: {tcp: 80, interval: 200ms}, per-node: {n1: {preference: 200}}}
`)
	n1 := all[0]
	for _, n := range all[:2] {
		n.installNginx()
		n.writeUnit("nginx.service.d/slow.conf", "[Service]\nExecStartPre=sh -c 'echo >>/run/starts; [ ! -e /run/slow ] || sleep 7'\n")
		n.run("systemctl", "enable", "--now", "srrd")
	}
	n1.awaitOutput("Nothing is wrong", srrctlPath, "status")
	n1.run("touch", "/run/slow")
	for _, restart := range [][]string{{"systemctl", "restart", "nginx"}, {"systemctl", "kill", "-s", "KILL", "nginx"}} {
		before := n1.property("nginx", "InvocationID")
		n1.run("rm", "/run/starts")
		n1.run(restart...)
		n1.Eventually("nginx does not come back on n1", func() bool {
			return n1.property("nginx", "InvocationID") != before && n1.property("nginx", "ActiveState") == "active"
		})
		n1.awaitOutput("Nothing is wrong", srrctlPath, "status")
		if starts := n1.run("sh", "-c", "wc -l </run/starts"); starts != "1" {
			t.Errorf("%v has caused %s starts, want 1", restart, starts)
		}
	}
}

// TestShutdownKeepsTheOrder: a script depends on nginx, which depends on PostgreSQL. Each stop tests what it depends on,
// and that of the script takes longer than logind delays a shutdown.
func TestShutdownKeepsTheOrder(t *testing.T) {
	for _, c := range []struct {
		name                string
		logind, maintenance bool
	}{{name: "logind", logind: true}, {name: "no logind"}, {name: "maintenance", maintenance: true}} {
		t.Run(c.name, func(t *testing.T) {
			n := bootNode(t)
			log := filepath.Join(n.shared, "stops")
			n.installAlone(`groups: {shop: {}}
services:
  db: {group: shop, unit: postgresql.service}
  web: {group: shop, unit: nginx.service, depends-on: [db], addresses: [192.0.2.80/24]}
  app: {group: shop, exec: /etc/srr/app, primitives: [start, stop], depends-on: [web]}
`)
			n.installPostgreSQL()
			n.installNginx()
			n.writeUnit("nginx.service.d/db.conf", "[Unit]\nAfter=srrd.service\n[Service]\nExecStop=sh -c 'sleep 1; pg_isready -q && echo web reached db >>"+log+"'\n")
			n.write("/etc/srr/app", "#!/bin/sh\n[ $1 = stop ] || exit 0\nsleep 6\ncurl -s http://127.0.0.1/ && echo app reached web >>"+log+"\nexit 0\n")
			n.run("chmod", "+x", "/etc/srr/app")
			if c.logind {
				n.run("systemctl", "start", "dbus", "systemd-logind")
			}
			n.run("systemctl", "start", "srrd")
			n.awaitOutput("active/started", srrctlPath, "show", "app", "-o", "json")
			n.awaitState("srr_order-web.scope", "active")
			if c.maintenance {
				n.run(srrctlPath, "maintenance", "on")
			}
			_, _ = n.m.Run(n.Context(), "systemctl", "poweroff")
			select {
			case <-n.m.ended:
			case <-time.After(time.Minute):
				t.Fatal("the machine does not go down")
			}
			const want = "app reached web\nweb reached db\n"
			if got, _ := os.ReadFile(log); string(got) != want {
				t.Errorf("the stops have logged %q, want %q", got, want)
			}
		})
	}
}
