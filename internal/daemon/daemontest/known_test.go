package daemontest

import (
	"slices"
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
}
