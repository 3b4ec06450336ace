package daemontest

// knownFaults are the faults of the product that the rules find.
var knownFaults = []knownFault{
	{
		// The server cannot tell this from a missed shutdown --stop, after which 1.1.0 does not page either; see
		// TestStartAfterShutdownWithStopSendsNoFailure.
		name:  "a server that returns from a shutdown only warns while it waits for a silent holder",
		rules: []Rule{NotCritical, NoPage},
		cause: (*judge).awaitsHolderAfterShutdown,
		shown: written(
			Features{Voters: WitnessHost, Preferred: true, Proxy: true},
			"shutdown n1; wait 26s; stop-srrd n2; wait 26s; repair shutdown; wait 90s",
		),
	},
}

func (j *judge) awaitsHolderAfterShutdown(o *observed) bool {
	return !o.strict && j.anyServer(func(m *member) bool {
		hasReturned := j.isUp(m) && j.had(o, m, detachFor+joinTime, "shutdown", "stop-srrd")
		return hasReturned && j.anyOther(m, func(holder *member) bool { return j.isSilentHolder(o, m, holder) })
	})
}
