package quorum

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/fencing/watchdog"
	"srr/internal/node"
)

// expiryShown is how long the alarm about an observed expiry lasts.
const expiryShown = alarm.WatchdogObservedFor

// watchdogState is what the loop knows about the watchdog.
type watchdogState struct {
	view         api.Watchdog
	expiries     uint64        // as last reported by the enforcer, which counts from its own start
	expiredAt    time.Duration // when that number last rose; 0: never
	storage      []string      // see strictStorage
	resetChecked string        // the device that checkLastReset has examined
}

// update applies the enforcer's status. A status for other settings says nothing about the configured device.
func (w *watchdogState) update(now time.Duration, configured watchdog.Settings, s *watchdog.Status) {
	if s.Expiries > w.expiries {
		w.view.Expiries, w.expiredAt = w.view.Expiries+s.Expiries-w.expiries, now
	}
	w.expiries = s.Expiries
	v := api.Watchdog{Mode: configured.Mode.String(), Device: configured.Device, TimeoutSeconds: configured.Timeout.Seconds(), Expiries: w.view.Expiries}
	switch {
	case configured.Mode == watchdog.Off:
	case s.Settings != configured:
		v.State = api.WatchdogPending
	case s.Fault != "":
		v.State, v.Fault = api.WatchdogFailed, s.Fault
	case s.Feeding:
		v.State = api.WatchdogArmed
	case s.Armed:
		v.State = api.WatchdogExpiring
	default:
		v.State = api.WatchdogIdle
	}
	w.view = v
}

// tickWatchdog raises the watchdog's alarms, and tells the core whether this node may start strict services.
func (q *Quorum) tickWatchdog(now time.Duration) {
	w, configured, s := &q.watchdog, q.host.Config().WatchdogSettings(), q.leases().enforcer.Watchdog()
	before := w.view
	w.update(now, configured, &s)
	if w.view != before {
		q.host.Changed()
	}
	fault := ""
	if configured.Mode == watchdog.Required {
		fault = w.view.Fault
		if fault == "" && w.view.State != api.WatchdogPending {
			q.checkLastReset(configured.Device)
		}
	} else {
		for _, name := range w.storage {
			q.raise(alarm.NoWatchdog, name, api.Alarm{Service: name, Text: "it is strict and holds storage that no signal releases, but no watchdog guards it on this node"})
		}
	}
	if in := (node.Watchdog{Required: configured.Mode == watchdog.Required, Fault: fault}); in != q.watchdogInput {
		q.watchdogInput = in
		q.host.Step(in)
	}
	switch {
	case fault != "":
		q.raise(alarm.Watchdog, "", api.Alarm{Text: "strict services are not started here: " + fault})
	case w.view.Fault != "":
		q.raise(alarm.Watchdog, "", api.Alarm{Text: "nothing is observed: " + w.view.Fault})
	}
	if configured.Mode == watchdog.Observe && w.expiredAt != 0 && now < w.expiredAt+expiryShown {
		q.raise(alarm.WatchdogObserved, "", api.Alarm{Text: fmt.Sprintf("watchdog: required would have reset this node (%d in total)", w.view.Expiries)})
	}
}

// watchdogView returns nil if the watchdog is off.
func (q *Quorum) watchdogView() *api.Watchdog {
	v := q.watchdog.view
	if v.State == "" {
		return nil
	}
	return &v
}

// storageAgents are the OCF agents that mount, activate or export block storage.
var storageAgents = []string{"Filesystem", "LVM", "LVM-activate", "ZFS", "Raid1", "mdraid", "crypt", "iSCSILogicalUnit"}

// strictStorage lists the services under a lease whose storage stays in use when their processes are killed. A group
// with a mirror is exempt, because the replicas reject the writes of an old primary.
func strictStorage(services []config.Service) (names []string) {
	strict := config.StrictUnits(services)
	mirrored := map[string]bool{}
	for i := range services {
		s, unit := &services[i], services[i].Unit().String()
		mirrored[unit] = mirrored[unit] || s.Agent.Mirror.Device != ""
	}
	for i := range services {
		s, unit := &services[i], services[i].Unit().String()
		agent := s.Agent.OCF[strings.LastIndexAny(s.Agent.OCF, ":/")+1:]
		if strict[s.Unit()] && !mirrored[unit] && (slices.Contains(storageAgents, agent) || strings.HasSuffix(s.Agent.Unit, ".mount")) {
			names = append(names, s.Name)
		}
	}
	return names
}

// watchdogFindings describes the device. The alarms about unguarded storage are among strictFindings.
func watchdogFindings(q *api.Quorum) []doctor.Finding {
	if q == nil || q.Watchdog == nil {
		return nil
	}
	f := doctor.Finding{Name: "watchdog", Level: doctor.OK, Is: q.Watchdog.Summary()}
	if q.Watchdog.Fault != "" {
		f.Level, f.Want, f.Gain = doctor.Fail, "a working watchdog device", "this node can run strict services"
	}
	return []doctor.Finding{f}
}
