package daemontest

import "slices"

// countedRules are those that harm no client, and that SRR need not keep while several faults are in force.
var countedRules = []Rule{Disagree, NeedlessPage}

// hasSeveralFaults reports whether more than one fault is in force. One is until the SettleTime after its end.
func (j *judge) hasSeveralFaults() bool {
	faults := 0
	for _, s := range j.steps {
		if s.countsAsFaultIn(j.site.Features) && s.lastedWithin(j.site.SettleTime()) {
			faults++
		}
	}
	return faults > 1
}

// countsAsFaultIn differs from isFaultIn in the commands that delay something, and in the faults that do not.
func (v *verb) countsAsFaultIn(f Features) bool {
	isCommand := v.is(plannedVerbs...) || v.is(quietCommands...) || v.is("bad-edit", "add-service")
	isHarmless := slices.Contains(harmlessEvents, v) && !v.isFaultIn(f)
	return !isCommand && !isHarmless
}
