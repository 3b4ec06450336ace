package daemon

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/checking"
	"srr/internal/config"
	"srr/internal/service"
)

// lookAtNewcomers is called each second. A new address that has never answered takes nothing
// down, so somebody has to be told that nobody is served there; and the next srrd has to know
// which ones these are, or it would restart what serves the others.
func (d *Daemon) lookAtNewcomers() {
	waits, silent := map[string][]string{}, map[string][]string{} // by service
	for t, heard := range d.checkers.late {
		state, _ := d.core.State(t.service)
		s := d.byName[t.service]
		if s == nil || state != service.Started || heard.Answered() {
			continue
		}
		waits[t.service] = append(waits[t.service], t.at.String())
		if heard.Failures() >= max(s.Check.Fall, 1) {
			silent[t.service] = append(silent[t.service], t.at.Addr().String())
		}
	}
	d.keepNewcomers(waits)
	key := func(name string) string { return string(alarm.Check) + " " + name + " new address" }
	for at, a := range d.alarms {
		if _, still := silent[a.Service]; !still && at == key(a.Service) {
			silent[a.Service] = nil
		}
	}
	for name, addrs := range silent {
		a := api.NewAlarm(alarm.Check, api.Alarm{Service: name, Advice: "srrctl reload " + name + ", if the service must be reloaded to listen on the new address"})
		if slices.Sort(addrs); len(addrs) > 0 {
			a.Text = "nothing answers at a new address: " + strings.Join(addrs, ", ")
		}
		d.alarm(key(name), a)
	}
}

func (d *Daemon) newcomersFile(service string) string {
	return filepath.Join(d.agents.host.RunDir, service, "new-addresses")
}

// keepNewcomers notes for the next srrd which addresses have not answered yet.
func (d *Daemon) keepNewcomers(waits map[string][]string) {
	for name := range d.applied.newcomers {
		if waits[name] == nil {
			delete(d.applied.newcomers, name)
			_ = os.Remove(d.newcomersFile(name))
		}
	}
	for name, at := range waits {
		slices.Sort(at)
		text := strings.Join(at, "\n")
		if d.applied.newcomers[name] == text {
			continue
		}
		file := d.newcomersFile(name)
		if os.MkdirAll(filepath.Dir(file), 0o700) == nil && os.WriteFile(file, []byte(text), 0o600) == nil {
			d.noteNewcomers(name, text)
		}
	}
}

func (d *Daemon) noteNewcomers(service, text string) {
	if d.applied.newcomers == nil {
		d.applied.newcomers = map[string]string{}
	}
	d.applied.newcomers[service] = text
}

// recallNewcomers are those that the last srrd has noted in this boot, and those that came into
// the file since: of a service that has been left running they are not on lo yet.
func (d *Daemon) recallNewcomers(services []config.Service) map[target]*checking.AddressHistory {
	late := map[target]*checking.AddressHistory{}
	present, _ := d.present() // probe tells of an error
	for i := range services {
		s := &services[i]
		text, err := os.ReadFile(d.newcomersFile(s.Name))
		if err == nil {
			d.noteNewcomers(s.Name, string(text))
		}
		noted := strings.Split(string(text), "\n")
		there := common(s.Addresses, present)
		for _, at := range s.Check.Targets {
			came := len(there) > 0 && slices.Contains(s.Addresses, at.Addr()) && !slices.Contains(there, at.Addr())
			if came || slices.Contains(noted, at.String()) {
				late[target{s.Name, at}] = new(checking.AddressHistory)
			}
		}
	}
	return late
}
