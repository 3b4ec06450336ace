package daemontest

import "slices"

// verb is a fault, a command or a procedure of a Schedule. Its step is "VERB NODE", or "VERB NODE SERVICE".
type verb struct {
	name string
	// applies reports whether a cluster has what the verb needs; nil: any has.
	applies func(Features) bool
	// harms reports whether the verb may interrupt the services that its node runs; nil: it must interrupt nothing.
	harms func(Features) bool
	// followsService means that in a shared cluster it acts on the node of its service.
	followsService bool
	// ofService means that it concerns one service: with harms on its node, and otherwise wherever that runs.
	ofService bool
	// restartsDaemon means that the next srrd adopts the services. Only such a verb is done in maintenance mode.
	restartsDaemon bool
	// onWitness means that it can also be done to a witness host.
	onWitness bool
	// onAllServers means that it hits every server, whichever node the step names.
	onAllServers bool
	// needsCalm means that the step is skipped unless the cluster is undisturbed.
	needsCalm bool
	do        func(*step)
	// repair undoes it, in the step "repair VERB"; nil: it leaves nothing behind.
	repair func(*step)
}

func always(Features) bool { return true }

func never(Features) bool { return false }

func isShared(f Features) bool { return f.Shared }

var verbs = slices.Concat(hostFaults, networkFaults, storageFaults, programFaults, commands, changes, procedures)
