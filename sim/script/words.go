package script

// Understands reports whether a word is a command.
func Understands(word string) bool {
	_, ok := commands[word]
	return ok
}

// Builds reports whether a command builds a world rather than injecting a fault.
func Builds(word string) bool {
	switch word {
	case "timers", "tolerance", "router", "host", "lan", "link", "service", "boot":
		return true
	}
	return false
}

// LabOnly lists the commands of `srr-lab fault` that the simulator lacks, with the reason.
var LabOnly = map[string]string{
	"starve": "nothing takes processor time in virtual time; what comes of it, a process that stands still, is stop and cont",
	"feed":   "as starve",
}

// SimulatorOnly lists the faults that the lab cannot inject, with the reason.
var SimulatorOnly = map[string]string{
	"quality":    "a lab's links have the quality that they were built with; lose is the part that it has",
	"crash":      "nobody outside of srrd can tell its effects apart; crash-sweep of lab/faults tries many moments",
	"pause":      "needs a virtual machine",
	"suspend":    "needs a virtual machine",
	"clock":      "all namespaces share the machine's clocks",
	"disk":       "needs a file system of its own; small-disk and freeze-disk of lab/faults",
	"wipe":       "srrd of a lab keeps its state open",
	"stale":      "srrd has no switch that stops its reports",
	"damage":     "as wipe",
	"upgrade":    "there is one build of srrd",
	"downgrade":  "as upgrade",
	"purge":      "needs a router that forges; c33j_ of lab/faults has one",
	"exhaust":    "needs a router that forges",
	"behave":     "needs services that can be told; lab/faults has them",
	"check":      "as behave",
	"die":        "as behave",
	"address":    "the kernel does not refuse addresses when it is told to",
	"configure":  "config of lab/faults",
	"mend":       "each fault has its own end",
	"attend":     "needs a person, or what the simulator knows of all hosts",
	"flap":       "more than a verb; lab/faults has it",
	"crash-loop": "more than a verb; lab/faults has it",
}
