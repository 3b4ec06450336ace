package services

import (
	"context"
	"slices"

	"srr/internal/agent/preflight"
	"srr/internal/agent/systemd"
	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/base/clock"
	"srr/internal/daemon/subsystem"
	"srr/internal/doctor"
)

// bootWatch reports units that the boot starts although srrd manages them, and an srrd that it does not start.
type bootWatch struct {
	root    string        // of the file system
	own     string        // the unit of srrd; "": it has none
	changed chan struct{} // the configuration has changed
	alarms  subsystem.AlarmSet
}

// bootFault is a unit whose start at boot is wrong.
type bootFault struct {
	service string // "": srrd itself
	unit    string
	remedy  string
}

// bootFaults reads the links of the host. It may block.
func (sv *Services) bootFaults() (faults []bootFault) {
	var boot systemd.Boot
	read := func() systemd.Boot {
		if boot == nil {
			boot = systemd.ReadBoot(sv.boot.root)
		}
		return boot
	}
	if own := sv.boot.own; own != "" && read()[own].Unit == "" {
		faults = append(faults, bootFault{unit: own, remedy: "systemctl enable " + own})
	}
	agents, services := sv.agents.Load(), sv.host.Config().Services
	for i := range services {
		s := &services[i]
		if a, ok := agents.byName[s.Name].(*systemd.Agent); ok {
			if link, started := a.StartedAtBoot(read()); started {
				faults = append(faults, bootFault{s.Name, s.Agent.Unit, link.Remedy()})
			}
		}
	}
	return faults
}

// watchBoot keeps the alarms current, together with the preflights, until ctx ends.
func (sv *Services) watchBoot(ctx context.Context) {
	var reported []bootFault
	for {
		if faults := sv.bootFaults(); !slices.Equal(faults, reported) {
			reported = faults
			sv.host.Do(func() {
				sv.boot.alarms = bootAlarms(faults)
				sv.host.AlarmsChanged()
			})
		}
		select {
		case <-clock.Next(preflight.Every):
		case <-sv.boot.changed:
		case <-ctx.Done():
			return
		}
	}
}

func (w *bootWatch) reread() { wake(w.changed) }

func bootAlarms(faults []bootFault) (set subsystem.AlarmSet) {
	for _, f := range faults {
		if f.service == "" {
			text := "srrd is not enabled at boot, so this node would not rejoin after a reboot"
			set.Set(string(alarm.NotEnabled), api.NewAlarm(alarm.NotEnabled, api.Alarm{Text: text, Advice: f.remedy}))
			continue
		}
		text := "its unit " + f.unit + " is started at boot on this node, so it may run twice after a reboot"
		set.Set(string(alarm.UnitAtBoot)+" "+f.service, api.NewAlarm(alarm.UnitAtBoot, api.Alarm{Service: f.service, Text: text, Advice: f.remedy}))
	}
	return set
}

// bootFindings are the doctor's findings for srrd and for each unit.
func (sv *Services) bootFindings() (all []doctor.Finding) {
	remedies := map[string][]string{} // by service
	for _, f := range sv.bootFaults() {
		remedies[f.service] = []string{"# shell:", f.remedy}
	}
	if own := sv.boot.own; own != "" {
		f := doctor.Finding{Name: "srrd-at-boot", Level: doctor.OK, Is: "enabled"}
		f.Lines = remedies[""]
		if f.Lines != nil {
			f.Level, f.Is, f.Want, f.Gain = doctor.Warn, "disabled", "enabled", "this node rejoins the cluster after a reboot"
		}
		all = append(all, f)
	}
	services := sv.host.Config().Services
	for i := range services {
		if services[i].Agent.Unit == "" {
			continue
		}
		f := doctor.Finding{Name: "unit-at-boot", On: services[i].Agent.Unit, Level: doctor.OK, Is: "disabled"}
		f.Lines = remedies[services[i].Name]
		if f.Lines != nil {
			f.Level, f.Is, f.Want, f.Gain = doctor.Fail, "enabled", "disabled: srrd starts it", "the service does not run on two nodes after a reboot"
		}
		all = append(all, f)
	}
	return all
}
