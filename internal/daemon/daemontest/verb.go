package daemontest

import (
	"slices"

	"srr/internal/platform/platformtest"
)

// verb is a fault, a command or a procedure of a Schedule. Its step is "VERB NODE", or "VERB NODE SERVICE".
type verb struct {
	name string
	// applies reports whether a cluster has what the verb needs; nil: any has.
	applies func(Features) bool
	do      func(*step)
	// repair undoes it, in the step "repair VERB"; nil: it leaves nothing behind.
	repair func(*step)
	// behavior changes the program of its service while the step is outstanding.
	behavior func(*platformtest.Behavior)

	// detection is the time in which the cluster must have noticed it; nil: it is no fault, and delays nothing.
	detection timer
	// isHarmless reports whether a cluster must ignore the fault; nil: none must.
	isHarmless func(Features) bool
	// cost is what it adds to a stop and a start; nil: nothing.
	cost timer
	// isLatent means that it shows only when a node tries to start or stop a service.
	isLatent bool
	// lacks returns what is missing of the effect of a command that has succeeded, or "".
	lacks func(*step, *observed) string

	// ofService means that it concerns one service, and ofProxy that this need not have an agent.
	ofService, ofProxy bool
	// restartsDaemon means that the next srrd adopts the services.
	restartsDaemon bool
	// onWitness means that it can also be done to a witness host.
	onWitness bool
	// onAllServers means that it hits every server, whichever node the step names.
	onAllServers bool
	// needsCalm means that the step is skipped unless the cluster is undisturbed.
	needsCalm bool
}

func (v *verb) appliesTo(f Features) bool { return v.applies == nil || v.applies(f) }

func (v *verb) isFaultIn(f Features) bool {
	isHarmless := v.isHarmless != nil && v.isHarmless(f)
	return v.detection != nil && !isHarmless
}

func (v *verb) is(names ...string) bool { return slices.Contains(names, v.name) }

func (v *verb) isChange() bool { return v.is("edit", "bad-edit", "edit-exclusion", "rename") }

func (v *verb) isDrain() bool { return v.is("drain", "drain-for-reboot") }

func isShared(f Features) bool { return f.Shared }

func hasTolerance(f Features) bool { return f.Tolerance > 0 }

func hasFencing(f Features) bool { return f.Fencing }

func isOnLAN(f Features) bool { return !f.Routed }

var verbs = slices.Concat(
	hostFaults, networkFaults, harmlessEvents, storageFaults, programFaults, commands, changes, procedures,
)
