//go:build lab

package shared

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"srr/lab/labtest"
)

// TestSharedUpgrade: a cluster of the last release is upgraded, opts in and imports its services, under load and
// without an interruption.
func TestSharedUpgrade(t *testing.T) {
	b := newBed(t, "lan")
	b.blank(replicas...)
	local := map[string]string{}
	for i, host := range servers {
		preference := fmt.Sprint("preference: ", 200-50*i)
		local[host] = "services:\n" + b.ledgerService("app", preference, "exclusion: strict") + b.ledgerService("web", preference, "addresses: [10.71.1.100/24]")
		if host != n3 {
			local[host] += fmt.Sprintf("  disk:\n    %s\n    mirror: {device: %s, socket: /run/nbd}\n", preference, b.device(host))
		}
		b.configure(host, local[host])
	}
	released := b.Released("1593725")
	for _, host := range servers {
		b.start(host, released)
	}
	b.awaitSettled()
	b.createMirror()
	b.settle(n1, "app", "web")
	w := b.startWriter()
	undisturbed := func(when string) {
		b.Helper()
		b.requireOneRun(when, "app", "web")
		w.requireUninterrupted(when)
	}
	upgrade := func(host string) {
		b.install(host, labtest.Built("srrd"))
		b.restart(syscall.SIGQUIT, host)
		b.awaitSettled()
		undisturbed("after the upgrade of " + host)
	}
	reload := func(host, text string) {
		b.configure(host, text)
		b.run(host, "reload-config")
	}
	extra := b.file(b.ledgerService("extra", "nodes: [n2]"))

	upgrade(n1)
	upgrade(n2)
	b.ExpectSrrctl(n1, refused, "shared: true", "config", "apply", extra, "--yes")
	reload(n1, "shared: true\n"+local[n1])
	reload(n2, "shared: true\n"+local[n2])
	b.ExpectSrrctl(n1, refused, "n3: it runs a version of SRR that has no shared clusters", "cluster", "enable", "--yes")
	upgrade(n3)
	b.AwaitSrrctl(n1, "n3 does not have shared: true", "cluster", "enable", "--yes")
	b.ExpectSrrctl(n1, refused, "cluster enable", "config", "apply", extra, "--yes")
	if _, err := os.Stat(b.ledgerFile("extra")); err == nil || b.snapshot(n3).Shared != nil {
		t.Fatal("a node was configured remotely before the opt-in")
	}

	reload(n3, "shared: true\n"+local[n3])
	b.change(n1, "cluster", "enable")
	b.awaitCurrent(servers...)
	b.change(n2, "config", "import")
	for _, host := range servers {
		reload(host, "shared: true\n")
	}
	imported := b.awaitCurrent(servers...)
	undisturbed("after the import")

	dir := b.TempDir() + "/services"
	b.run(n3, "config", "export", dir)
	b.Must(os.Rename(extra, dir+"/extra.yaml"))
	first, second := b.change(n3, "config", "apply", dir, "--prune"), b.change(n1, "config", "apply", dir, "--prune")
	if len(first.Diff) != 1 || second.Changed || b.awaitCurrent(servers...).Number != imported.Number+1 {
		t.Errorf("the first run: %+v\nthe second run: %+v", first, second)
	}
	b.awaitRunning(n2, "extra")
	undisturbed("after config apply")
	b.AwaitSrrctl(n1, "[UU]", "show", "disk")
	w.stop()
	w.requireAllWrites()
}
