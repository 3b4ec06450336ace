package services

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/health"
	"srr/internal/service"
)

// unverifiedAddrs are addresses that were added to a running service, and have not passed a health check yet.
type unverifiedAddrs struct {
	saved  map[string]string // the content of each service's file
	alarms subsystem.AlarmSet
}

// checkUnverified is called each second. A new address that has never responded does not fail its service, so it raises
// an alarm instead. Such addresses are saved for the next srrd, which would otherwise restart a service that works on
// its other addresses.
func (sv *Services) checkUnverified() {
	waits, silent := map[string][]string{}, map[string][]string{} // by service
	for t, history := range sv.checkers.added {
		state, _ := sv.host.Core().State(t.service)
		s := sv.host.Config().Service(t.service)
		if s == nil || state != service.Started || history.Answered() {
			continue
		}
		waits[t.service] = append(waits[t.service], t.at.String())
		if history.Failures() >= max(s.Check.Fall, 1) {
			silent[t.service] = append(silent[t.service], t.at.Addr().String())
		}
	}
	sv.saveUnverified(waits)
	sv.unverified.alarms = subsystem.AlarmSet{}
	for name, addrs := range silent {
		a := api.NewAlarm(alarm.Check, api.Alarm{Service: name, Advice: "srrctl reload " + name + ", if the service must be reloaded to listen on the new address"})
		slices.Sort(addrs)
		a.Text = "nothing answers at a new address: " + strings.Join(addrs, ", ")
		sv.unverified.alarms.Set(string(alarm.Check)+" "+name+" new address", a)
	}
}

func (sv *Services) unverifiedFile(service string) string {
	return filepath.Join(sv.opt.Processes.RunDir, service, "new-addresses")
}

// saveUnverified saves the addresses that have not responded yet, for the next srrd.
func (sv *Services) saveUnverified(waits map[string][]string) {
	for name := range sv.unverified.saved {
		if waits[name] == nil {
			delete(sv.unverified.saved, name)
			_ = os.Remove(sv.unverifiedFile(name))
		}
	}
	for name, at := range waits {
		slices.Sort(at)
		text := strings.Join(at, "\n")
		if sv.unverified.saved[name] == text {
			continue
		}
		file := sv.unverifiedFile(name)
		if os.MkdirAll(filepath.Dir(file), 0o700) == nil && os.WriteFile(file, []byte(text), 0o600) == nil {
			sv.noteSaved(name, text)
		}
	}
}

func (sv *Services) noteSaved(service, text string) {
	if sv.unverified.saved == nil {
		sv.unverified.saved = map[string]string{}
	}
	sv.unverified.saved[service] = text
}

// loadUnverified returns the addresses that the previous srrd has saved in this boot, and those that were configured
// since. The latter are recognized by being absent while others of the service are present.
func (sv *Services) loadUnverified(services []config.Service) map[target]*health.AddressHistory {
	added := map[target]*health.AddressHistory{}
	present, _ := sv.opt.Addresses.Present() // Probe logs the error
	for i := range services {
		s := &services[i]
		text, err := os.ReadFile(sv.unverifiedFile(s.Name))
		if err == nil {
			sv.noteSaved(s.Name, string(text))
		}
		noted := strings.Split(string(text), "\n")
		there := common(s.Addresses, present)
		for _, at := range s.Check.Targets {
			came := len(there) > 0 && slices.Contains(s.Addresses, at.Addr()) && !slices.Contains(there, at.Addr())
			if came || slices.Contains(noted, at.String()) {
				added[target{s.Name, at}] = new(health.AddressHistory)
			}
		}
	}
	return added
}
