//go:build lab

package machine

import (
	"strings"
	"testing"
)

const missingConfig = `peers: {n1: 10.71.1.1}
services:
  masked: {unit: masked.service, exclusion: strict}
  alias: {unit: alias.service, exclusion: strict}
  program: {run: [/opt/sleep, "4713"], exclusion: strict}
  died: {run: [/opt/sleep, "4800"]}
  late: {unit: late.service, exclusion: strict}
  script: {exec: /opt/script}
`

// TestMissingOnTheHolder: units and programs disappear while their services run. The next srrd adopts the
// services or stops them, and loses track of no process.
func TestMissingOnTheHolder(t *testing.T) {
	t.Parallel() // it mostly waits
	n := bootWithWitnesses(t, missingConfig)
	n.write("/etc/systemd/system/real.service", "[Service]\nExecStart=sleep 4712\n")
	n.write("/run/systemd/system/masked.service", "[Service]\nExecStart=sleep 4711\n")
	n.write("/opt/script.kept", "#!/bin/sh\necho $1 >>/run/script.log\n")
	const restore = `cp /bin/sleep /opt/sleep; install /opt/script.kept /opt/script; rm -f /etc/systemd/system/masked.service
		ln -s real.service /etc/systemd/system/alias.service; systemctl daemon-reload`
	n.run("sh", "-ec", restore+"; systemctl start srrd")
	pid := func(seconds string) string {
		out, _ := n.m.Run(t.Context(), "pgrep", "-f", "^[/a-z]*sleep "+seconds)
		return strings.TrimSpace(out)
	}
	says := func(command, text string) bool {
		out, _ := n.m.Run(t.Context(), "sh", "-c", "/opt/srr/bin/srrctl "+command)
		return strings.Contains(out, text)
	}
	n.Eventually("a missing unit is offered", func() bool { return says("services | grep ^late", "n1 inactive") })
	n.write("/etc/systemd/system/late.service", "[Service]\nExecStart=sleep 4900\n")
	n.run("systemctl", "daemon-reload")
	n.Eventually("the services did not start", func() bool { return says("status", "6 of 6 services run") })
	before := pid("471[13]")

	n.run("sh", "-ec", "rm /opt/sleep /opt/script /etc/systemd/system/alias.service; systemctl mask masked.service")
	if out, err := n.m.Run(t.Context(), "/opt/srr/sbin/srrd", "check-config"); err == nil {
		t.Errorf("check-config accepts it: %s", out)
	}
	n.run("sh", "-ec", "kill -STOP $0; kill -KILL $1 $0", n.property("srrd", "MainPID"), pid("4800"))
	n.Eventually("srrd raises no alarm", func() bool { return says("status -o json", `"unexamined"`) })
	n.Eventually("the unit behind the removed alias still runs", func() bool { return pid("4712") == "" })
	n.Eventually("the services were not adopted", func() bool { return says("status", "4 of 6 services run") })
	if now := pid("471[13]"); now != before {
		t.Errorf("the processes are %q, and were %q", now, before)
	}
	n.Eventually("a service that cannot start is offered", func() bool { return says("services | grep ^died", "n1 inactive") })
	if !says("reload-config", "masked") || says("status", "a restart would fail") {
		t.Error("a reload is accepted, or status says that a restart would fail")
	}
	n.run("/opt/srr/bin/srrctl", "stop", "masked")
	n.run("/opt/srr/bin/srrctl", "stop", "program")
	n.Eventually("the services were not stopped", func() bool { return pid("471") == "" })

	n.run("sh", "-ec", restore)
	n.Eventually("the alarms do not end", func() bool {
		return says("status", "Cluster") && !says("status -o json", `"unexamined"`) && !says("status -o json", `"not-in-force"`)
	})
	n.run("/opt/srr/bin/srrctl", "start", "masked")
	n.run("/opt/srr/bin/srrctl", "start", "program")
	n.Eventually("the services did not start again", func() bool { return pid("4711") != "" && pid("4713") != "" && pid("4800") != "" })
	if calls := n.run("cat", "/run/script.log"); strings.Count(calls, "start\n") != 1 || strings.Contains(calls, "stop") {
		t.Errorf("the script was not adopted: %q", calls)
	}
}
