package daemontest

// knownFaults are the faults of the product that the rules find.
var knownFaults = knownInPaths

// hasHeld reports whether a server is the holder, or was until the current handover.
func (o *observed) hasHeld(m *member) bool {
	return o.holder == m || o.handover != nil && o.handover.from == m
}

// hadAnywhere reports whether one of the verbs has concerned a service within the SettleTime.
func (j *judge) hadAnywhere(o *observed, names ...string) bool {
	return j.anyServer(func(m *member) bool { return j.had(o, m, j.site.SettleTime(), names...) })
}

func isPair(f Features) bool { return f.Voters == NoVoters }
