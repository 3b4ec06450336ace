package services

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"srr/internal/agent"
	"srr/internal/agent/kinds"
	"srr/internal/agent/systemd"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor"
)

// fixedConfig is a loop that only has a configuration.
type fixedConfig struct {
	subsystem.Loop
	config *subsystem.Config
}

func (l fixedConfig) Config() *subsystem.Config { return l.config }

func TestBootFaults(t *testing.T) {
	c, agents := &config.Config{}, map[string]agent.Agent{}
	for _, unit := range []string{"web.service", "db@main.service", "srv-data.mount", "part.service", "idle.service"} {
		s := config.Service{Agent: kinds.Spec{Keys: kinds.Keys{Unit: unit}}}
		s.Name = unit
		c.Services = append(c.Services, s)
		agents[unit], _ = systemd.New(nil, unit, unit)
	}
	sv := &Services{host: subsystem.Host{Loop: fixedConfig{config: &subsystem.Config{Config: c}}}, boot: bootWatch{root: t.TempDir(), own: "srrd.service"}}
	sv.agents.Store(&agentSet{byName: agents})
	link := func(path string) {
		path = filepath.Join(sv.boot.root, path)
		_ = os.MkdirAll(filepath.Dir(path), 0o755)
		if err := os.Symlink("/lib/systemd/system/"+filepath.Base(path), path); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(want ...string) {
		t.Helper()
		var got []string
		alarms := bootAlarms(sv.bootFaults())
		for _, a := range alarms.List() {
			got = append(got, a.Key+": "+a.Advice)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if faulty := slices.DeleteFunc(sv.bootFindings(), func(f doctor.Finding) bool { return f.Level == doctor.OK }); len(faulty) != len(want) {
			t.Errorf("the doctor finds %+v", faulty)
		}
	}
	link("etc/systemd/system/app.target.wants/part.service") // nothing starts that target
	link("run/systemd/generator/db.service.wants/db@main.service")
	expect("not-enabled: systemctl enable srrd.service")

	link("etc/systemd/system/multi-user.target.wants/srrd.service")
	link("etc/systemd/system/multi-user.target.wants/web.service")
	link("etc/systemd/system/multi-user.target.wants/db.service")
	link("run/systemd/generator/local-fs.target.requires/srv-data.mount")
	expect(
		"unit-at-boot db@main.service: systemctl disable db.service",
		"unit-at-boot srv-data.mount: add noauto to the line of srv-data.mount in /etc/fstab, then: systemctl daemon-reload",
		"unit-at-boot web.service: systemctl disable web.service",
	)
}
