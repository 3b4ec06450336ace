//go:build lab

package enforcer

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/lab/machine"
)

// inMachine tells this test that it runs under a systemd of its own.
const inMachine = "SRR_FENCE_IN_MACHINE"

// TestUnits: systemd stops units whose lease is not renewed, and restarts none; one that does not
// end is killed. Later they can be started again.
func TestUnits(t *testing.T) {
	if os.Getenv(inMachine) == "" {
		inside(t)
		return
	}
	for name, text := range map[string]string{
		"polite.service":   "ExecStart=sleep 1000",
		"stubborn.service": "Slice=deep-er.slice\nTimeoutStopSec=infinity\nExecStart=sh -c 'trap \"\" TERM; while :; do sleep 1; done'",
	} {
		text = "[Service]\nRestart=always\nRestartSec=100ms\n" + text + "\n"
		if err := os.WriteFile("/etc/systemd/system/"+name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	systemctl(t, "daemon-reload")
	b := newBench(t, 8*time.Second)
	db := Unit{Name: "db", Systemd: []string{"polite.service", "stubborn.service", "none.service"}}
	s := b.start("1", db)
	s.says("ready")
	systemctl(t, "start", "polite.service", "stubborn.service") // after the list
	pid, _ := b.enforcer()
	if group, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid)); !strings.Contains(string(group), fmt.Sprintf("/system.slice/%s_fence-%d.scope", b.group, pid)) {
		t.Errorf("the enforcer is in %s", group)
	}
	s.signal(syscall.SIGKILL)
	state := func(unit string) string { return systemctl(t, "show", "--value", "-P", "ActiveState", unit) }
	eventually(t, "polite.service is not stopped", func() bool { return state("polite.service") == "inactive" })
	if now := state("stubborn.service"); now != "deactivating" {
		t.Errorf("stubborn.service is %s", now)
	}
	down := func() bool { return state("polite.service") == "inactive" && state("stubborn.service") == "failed" }
	eventually(t, "stubborn.service is not killed", down)
	time.Sleep(time.Second)
	if !down() {
		t.Error("a unit was restarted")
	}
	b.start("1", db).says("ready")
	systemctl(t, "start", "polite.service", "stubborn.service")
	time.Sleep(time.Second)
	for _, unit := range db.Systemd[:2] {
		if now, n := state(unit), systemctl(t, "show", "--value", "-P", "NRestarts", unit); now != "active" || n != "0" {
			t.Errorf("%s is %s after %s restarts", unit, now, n)
		}
	}
}

func systemctl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command("systemctl", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("systemctl %q: %v: %s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// inside runs this very test in a machine.
func inside(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	m, err := machine.Boot(t.Context(), filepath.Dir(self))
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	cmd, err := m.Command(t.Context(), self, "-test.v", "-test.run", "^"+t.Name()+"$")
	if err != nil {
		t.Fatal(err)
	}
	cmd.Env = append(os.Environ(), inMachine+"=1", "TMPDIR=/tmp")
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) { // the enforcer inherits our output, and lives on
		t.Errorf("%v\n%s", err, m.Journal())
	}
}
