package daemontest

import (
	"slices"
	"strings"
	"time"
)

// knownFaults are the faults of the product that the rules find.
var knownFaults = slices.Concat(knownInHandovers, knownInPaths, knownElsewhere)

// hasHeld reports whether a server is the holder, or was until the current handover.
func (o *observed) hasHeld(m *member) bool {
	return o.holder == m || o.handover != nil && o.handover.from == m
}

// hadAnywhere reports whether one of the verbs has concerned a service within the SettleTime.
func (j *judge) hadAnywhere(o *observed, names ...string) bool {
	return j.anyServer(func(m *member) bool { return j.had(o, m, j.site.SettleTime(), names...) })
}

var knownElsewhere = []knownFault{
	{
		name:  "status is green while a service that is down switches its definition",
		rules: []Rule{Green},
		text:  "[not-activated]",
		cause: func(j *judge, o *observed) bool {
			return j.anyStep(func(s *step) bool { return s.isChange() && s.concerns(o) && s.lastedWithin(time.Second) })
		},
		shown: written(Features{Voters: ThreeServers, Shared: true}, "bad-edit n1 web"),
	},
	{
		name:  "the alarm about a fencing that fails just as its target returns never ends",
		rules: []Rule{AdviceFails},
		text:  "[fencing-failed]",
		cause: func(j *judge, o *observed) bool {
			since := time.Since(j.recoveredAt)
			return j.anyServer(func(m *member) bool { return j.had(o, m, since, "fence-down") && j.had(o, m, since, "reboot") })
		},
		shown: written(Features{Voters: StorageWitness, Routed: true, Fencing: true, ShortLease: true},
			strings.Repeat("fence-down @db; wait 2.25s; reboot @db; wait 9.98s; recover; ", 30)+"wait 1s"),
	},
}
