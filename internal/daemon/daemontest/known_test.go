package daemontest

// knownFaults are the faults of the product that the rules find.
var knownFaults []knownFault
