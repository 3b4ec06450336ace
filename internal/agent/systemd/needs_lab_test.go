//go:build lab

package systemd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/agent"
	"srr/internal/service"
)

func TestPreflight(t *testing.T) {
	b := newBench(t)
	for link, target := range map[string]string{"masked.service": "/dev/null", "other-name.service": "sound.service"} {
		path := "/etc/systemd/system/" + link
		if err := os.Symlink(target, path); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.Remove(path) })
	}
	need := b.unit("sound.service", sleeps).Needs()[0]
	units := []string{"absent.service", "masked.service", "other-name.service", "sound.service"}
	const want = "unit absent.service is not-found unit masked.service is masked <nil> <nil>"
	if got := fmt.Sprint(need.Validate(t.Context(), units)); got != "["+want+"]" {
		t.Errorf("got %s, want %s", got, want)
	}
	errs := need.Validate(t.Context(), append(units, "template@.service"))
	if got := fmt.Sprint(errs[:4]); got != "["+want+"]" || errs[4] == nil {
		t.Errorf("with a name that systemd rejects: %v", errs)
	}
}

func TestOverduePreflightFinishes(t *testing.T) {
	need := newBench(t).unit("sound.service", sleeps).Needs()[1]
	overdue, cancel := context.WithCancel(t.Context())
	cancel()
	if err := need.Validate(overdue, []string{""})[0]; err != nil {
		t.Error(err)
	}
}

func TestOutputHasJournalAfterFailure(t *testing.T) {
	b := newBench(t)
	a := b.unit("complains.service", "Type=oneshot", `ExecStart=sh -c 'echo unknown directive >&2; exit 1'`)
	if out := a.Outputs(); len(out) != 0 {
		t.Errorf("before any call: %q", out)
	}
	b.call(a, service.Restart, service.Failure, false, "exit-code")
	b.call(a, service.Stop, service.OK, true, "")
	eventually(t, "the output of restart lacks the unit's journal", func() bool {
		out := a.Outputs()
		return len(out) == 1 && out[0].Primitive == service.Restart && strings.Contains(string(out[0].Stdout), "unknown directive")
	})
}

func TestPreflightOfPrerequisites(t *testing.T) {
	b, dir := newBench(t), t.TempDir()
	program, link := filepath.Join(dir, "daemon"), filepath.Join(dir, "link")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.Symlink("/srv/data/app", link))
	units := map[string][2]string{ // the unit file, and the fault
		"plain.service":    {"[Service]\n" + sleeps, ""},
		"gone.service":     {"[Service]\nExecStart=/opt/gone", "ExecStart=/opt/gone of unit gone.service does not exist"},
		"name.service":     {"[Service]\nExecStart=-no-such-daemon", "ExecStart=no-such-daemon of unit name.service is not installed"},
		"pre.service":      {"[Service]\nExecStartPre=/etc/passwd\n" + sleeps, "ExecStartPre=/etc/passwd of unit pre.service is not executable"},
		"env.service":      {"[Service]\nEnvironmentFile=/etc/gone\n" + sleeps, "EnvironmentFile=/etc/gone of unit env.service does not exist"},
		"optional.service": {"[Service]\nEnvironmentFile=-/etc/gone\nEnvironmentFile=/run/made\nExecStartPre=-/opt/gone\n" + sleeps, ""},
		"chroot.service":   {"[Service]\nRootDirectory=/srv\nExecStart=/opt/gone", ""},
		"bound.service":    {"[Service]\nBindPaths=/srv:/opt\nExecStart=/opt/gone", ""},
		"mirrored.service": {"[Service]\nExecStart=/srv/data/daemon", ""},
		"linked.service":   {"[Service]\nExecStart=" + link + "/daemon", ""},
		`srv-a\x2db.mount`: {"[Mount]\nWhat=tmpfs\nType=tmpfs\nWhere=/srv/a-b", ""},
		"mounts.service":   {"[Unit]\nRequiresMountsFor=/srv/a-b\n[Service]\nExecStart=/srv/a-b/daemon", ""},
		"after.service":    {"[Unit]\nBindsTo=srv-data.mount dev-nbd9.device\n[Service]\n" + sleeps, ""},
		"wants.service":    {"[Unit]\nWants=absent.service gone.service\n[Service]\n" + sleeps, ""},
		"requires.service": {"[Unit]\nRequires=absent.service\n[Service]\n" + sleeps, "unit requires.service requires absent.service, which is not-found"},
		"indirect.service": {"[Unit]\nRequires=gone.service\n[Service]\n" + sleeps, "ExecStart=/opt/gone of unit gone.service does not exist"},
		"wrapper.target":   {"[Unit]\nWants=part.service", "ExecStart=/opt/part of unit part.service does not exist"},
		"part.service":     {"[Unit]\nPartOf=wrapper.target\n[Service]\nExecStart=/opt/part", "ExecStart=/opt/part of unit part.service does not exist"},
		"plain.socket":     {"[Socket]\nListenStream=/run/plain", ""},
		"gone.socket":      {"[Socket]\nListenStream=/run/gone", "ExecStart=/opt/gone of unit gone.service does not exist"},
		"absent.socket":    {"[Socket]\nListenStream=/run/absent", "unit absent.socket requires absent.service, which is not-found"},
		"accepts.socket":   {"[Socket]\nListenStream=/run/accepts\nAccept=yes", ""},
		"gone.timer":       {"[Timer]\nOnCalendar=hourly", "ExecStart=/opt/gone of unit gone.service does not exist"},
		"mirrored.timer":   {"[Timer]\nOnCalendar=hourly", ""},
		"changing.service": {"[Service]\nExecStart=" + program, "ExecStart=" + program + " of unit changing.service does not exist"},
	}
	for name, unit := range units {
		must(os.WriteFile("/etc/systemd/system/"+name, []byte(unit[0]+"\n"), 0o644))
		t.Cleanup(func() { _ = os.Remove("/etc/systemd/system/" + name) })
	}
	systemctl(t, "daemon-reload")
	validator := func(unit string) func(want string) {
		validateFiles := b.agent(unit).Needs()[1].Except(agent.Mounts{"/srv/data"})
		return func(want string) {
			t.Helper()
			if err := validateFiles(t.Context(), []string{""})[0]; err == nil && want != "" || err != nil && err.Error() != want {
				t.Errorf("%s: got %v, want %q", unit, err, want)
			}
		}
	}
	for name, unit := range units {
		if !strings.HasSuffix(name, ".mount") {
			validator(name)(unit[1])
		}
	}

	// A definition that is reused hides neither a removed program nor an edited unit.
	expect := validator("changing.service")
	must(os.WriteFile(program, nil, 0o755))
	expect("")
	must(os.Remove(program))
	expect(units["changing.service"][1])
	must(os.WriteFile(program, nil, 0o755))
	expect("")
	b.unit("changing.service", "ExecStart=/opt/gone")
	expect("ExecStart=/opt/gone of unit changing.service does not exist")
}
