package fencing

import (
	"cmp"
	"fmt"
	"slices"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/daemon/quorum"
	"srr/internal/daemon/subsystem"
	"srr/internal/lease"
)

// This file has what services with fencing: required need besides.

func formatHostID(id uint64) string {
	if id == 0 {
		return ""
	}
	return fmt.Sprintf("%x", id)
}

// noteOwnFacts passes what this node stores at the voters to the lease goroutine.
func (f *Fencing) noteOwnFacts(s *api.Snapshot) {
	if len(f.devices) > 0 && f.hostID == 0 && f.hostFault == "" {
		return // it is being read
	}
	isInMaintenance := func(n api.Node) bool { return n.Self && n.Has(api.FlagMaintenance) }
	next := lease.HostFacts{Host: formatHostID(f.hostID), InMaintenance: slices.ContainsFunc(s.Nodes, isInMaintenance)}
	if was := f.runner.own.Swap(&next); was == nil || *was != next {
		f.quorum.Wake()
	}
}

// whyUnfenceable returns why this node could get no proof from the device of another one; "": it could.
func (f *Fencing) whyUnfenceable(node string) string {
	switch d := f.device(node); {
	case d == nil:
		return node + " has no fence device"
	case d.maintenance || d.status.InMaintenance:
		return node + " is in maintenance mode, and is not fenced"
	case d.testFault() != "":
		return "the fence device of " + node + " fails its test: " + d.testFault()
	case f.quorum.OlderVoter(false) != "":
		return "the voter " + f.quorum.OlderVoter(false) + " runs a version without required fencing"
	case d.status.Verification != lease.Verified || d.unidentified:
		return "the fence device of " + node + " is not verified"
	}
	return ""
}

// whyNoProof describes the state of a wait.
func (f *Fencing) whyNoProof(p *quorum.AwaitedProof) string {
	d := f.device(p.Node)
	switch {
	case d == nil:
		return f.whyUnfenceable(p.Node)
	case d.peer == lease.PeerPresent && !d.status.Active:
		return p.Node + " is up, but has not verified the stop"
	case d.failure != "" || f.whyUnfenceable(p.Node) != "":
		return cmp.Or(d.failure, f.whyUnfenceable(p.Node))
	case p.IsUnreached && !d.status.Active:
		return "clients do not reach this node, so it fences no other"
	}
	return p.Node + " is being fenced, unless the voters still hear it"
}

func (f *Fencing) proofAlarms() []subsystem.Alarm {
	all := subsystem.AlarmSet{}
	for _, p := range f.quorum.AwaitedProofs() {
		confirm := api.RequestAction("Confirm stopped", 0, api.Request{Verb: api.ConfirmStopped, Node: p.Node, Service: p.Service})
		all.Set(string(alarm.AwaitingFencing)+" "+p.Service, api.NewAlarm(alarm.AwaitingFencing, api.Alarm{
			Service: p.Service,
			Text:    "it waits for a proof that " + p.Node + " has stopped it: " + f.whyNoProof(&p),
			Advice:  "if that does not end, power " + p.Node + " off yourself, and then run " + confirm.Command(),
			Action:  confirm,
		}))
	}
	return all.List()
}
