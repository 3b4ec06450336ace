package node

// Watchdog reports whether this node requires a watchdog device, and has none that works. It then starts no strict
// unit, and keeps those that run.
type Watchdog struct {
	Required bool
	Fault    string // empty if the device works, or none is required
}

func (Watchdog) isInput() {}

func (n *Node) stepWatchdog(in Watchdog) {
	n.condition.watchdogRequired = in.Required
	n.condition.watchdogFault = in.Fault
	n.stale = true
	n.markAll()
}
