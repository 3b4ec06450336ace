package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
)

// replicaProblems returns the problems of a mirrored disk's replicas. The node that sends notifications may have no
// replica; it then relies on the flag that each node advertises for its own.
func (v *view) replicaProblems(svc *api.Service) (p []finding) {
	m, about := svc.Mirror, aboutService(svc.Name)
	add := func(code alarm.Code, text string, r remedy) {
		p = append(p, found(code, about, text).with(r))
	}
	if m.AtRecoverySite() || m == nil && v.mayBeRecoverySite(svc) {
		return nil
	}
	if m == nil || m.Unheard {
		if old := svc.Select(func(i *api.Instance) bool { return v.reachable(i) && i.Has(api.FlagOutOfDate) }); len(old) > 0 {
			add(alarm.ReplicaOutdated, "no up-to-date replica of the disk on "+titles(old, " and "), v.inspect("show", svc))
		}
		return p
	}
	if node := m.RestoringNode; node != "" {
		advice := "srrctl follow status on the follower has the progress. To repeat it, on " + node + ": srrctl mirror restore " + svc.Name
		add(alarm.Copies, "no replica is up to date until the restore to "+node+" is complete", advise(advice))
		return p
	}
	if m.Superseded {
		add(alarm.MirrorSuperseded, "the disk "+api.IsSuperseded, advise(api.SupersededAdvice(svc.Name)))
		return p
	}
	if len(m.Copies) == 0 {
		if len(svc.Instances) == 1 && !m.Unrecorded && !m.ExternalMetadata {
			add(alarm.ReplicaMissing, "configured on "+svc.Instances[0].Title()+" only: a mirrored disk needs a second node", advise("configure it there, too; then: srrctl mirror create "+svc.Name))
		}
		return p
	}
	for i := range svc.Instances {
		if inst := &svc.Instances[i]; v.reachable(inst) && m.Of(inst.Title()) == nil {
			add(alarm.ReplicaMissing, "no replica on "+inst.Title()+", so it cannot run there", v.missingReplicaRemedy(svc, inst.Title()))
		}
	}
	for i := range m.Copies {
		n := v.NodeNamed(m.Copies[i].Node)
		if n != nil && n.State == api.NodeUp && svc.On(n.RouterID) == nil {
			f := found(alarm.ReplicaUnused, about, n.Title()+" has a replica, but the service is not configured there, so that replica is not kept up to date")
			f.Advice = "configure " + svc.Name + " on " + n.Title() + ", as on " + v.Node
			if v.Shared != nil {
				remove := &api.Action{Title: "Remove replica", Mirror: &api.MirrorChange{Do: api.MirrorRemove, Service: svc.Name, Node: n.Title()}}
				f.Advice = "add it to nodes with srrctl config edit " + svc.Name + "; or " + remove.Command()
				f.Alternatives = []*api.Action{remove}
			}
			p = append(p, f)
		}
	}
	if len(svc.Running()) == 0 && !slices.ContainsFunc(m.Copies, mayHaveData) {
		lastResort := Recreation(svc.Name, len(svc.Instances))
		if m.ExternalMetadata {
			lastResort = "if only its metadata is lost, or its identity has changed: srrctl mirror adopt " + svc.Name + " --overwrite"
		}
		add(alarm.ReplicasLost, "no replica is usable", advise("repair a device; "+lastResort))
	}
	p = append(p, v.staleReplicaProblems(svc)...)
	if text := m.Differences(); text != "" && !m.Holder { // The primary has an alarm, of which it notifies itself.
		p = append(p, found(alarm.ReplicasDiffer, about, text).rated(api.Warning).since(m.Verification.Ended))
	}
	if m.Verification.Active() {
		p = append(p, found(alarm.Verifying, about, "verification "+m.Verification.Words()).since(m.Verification.Began))
	}
	return p
}

// mayBeRecoverySite is for a node without the disk, which sees only that it is stopped and can start nowhere.
func (v *view) mayBeRecoverySite(svc *api.Service) bool {
	couldStart := func(i *api.Instance) bool { return v.reachable(i) && !i.Has(api.FlagOutOfDate) }
	return svc.Why == api.WhyStopped && len(svc.Select(couldStart)) == 0
}

// Promotion is the way to start a disk at a recovery site.
func Promotion(m *api.Mirror) string {
	return "only to continue at this site, on " + m.FollowingNode + ": srrctl follow promote"
}

// mayHaveData reports whether the disk could continue from a replica.
func mayHaveData(c api.MirrorCopy) bool {
	return c.State != api.CopyIncomplete && (c.State != api.CopyGood || c.Problem == "")
}

// Recreation is the last resort for a mirror that is configured on a number of nodes.
func Recreation(name string, nodes int) string {
	first := ""
	if nodes < 2 {
		first = "configure a second node, "
	}
	return "only if all replicas are permanently lost: " + first + "run srrctl mirror create " + name + " --overwrite, and restore a backup"
}

// missingReplicaRemedy names the primary, because the other nodes refuse the command. During a change of the members, the
// steps add the replica, or have just dropped it.
func (v *view) missingReplicaRemedy(svc *api.Service, node string) remedy {
	if v.Shared.MayBeChanging(node) {
		return advise("wait for the remaining steps of the membership change")
	}
	a := addReplicaAction(svc.Name, node)
	if running := svc.Running(); len(running) == 1 && running[0].RouterID != v.RouterID {
		a.On = running[0].RouterID
		return actionRemedy(a, "on "+running[0].Title()+": ")
	}
	return actionRemedy(a, "")
}

// staleReplicaProblems returns one finding for all replicas that are not up to date.
func (v *view) staleReplicaProblems(svc *api.Service) []finding {
	m := svc.Mirror
	var which []string
	var since time.Time
	for i := range m.Copies {
		c := &m.Copies[i]
		if c.UpToDate() || c.Unconfirmed && v.blind { // then this node has just started, or has a problem of its own
			continue
		}
		which = append(which, "that of "+c.Node+" is "+c.Summary())
		if since.IsZero() || !c.Since.IsZero() && c.Since.Before(since) {
			since = c.Since
		}
	}
	if which == nil {
		return nil
	}
	text := fmt.Sprintf("%d of %d replicas are up to date; %s", m.Good(), len(m.Copies), strings.Join(which, ", "))
	if m.Good() == 1 {
		text = "only one replica is up to date; " + strings.Join(which, ", ")
	}
	f := found(alarm.Copies, aboutService(svc.Name), text).since(since)
	aside := slices.IndexFunc(m.Copies, func(c api.MirrorCopy) bool { return c.State == api.CopySetAside })
	if aside >= 0 && m.Good() > 0 { // Nothing resyncs it until an operator has chosen.
		f = f.advise(fmt.Sprintf("to give up the data that only %s has, on the primary: srrctl mirror discard %s %[1]s; "+
			"to continue from them instead, stop %[2]s, then: srrctl mirror accept %[2]s %[1]s", m.Copies[aside].Node, svc.Name))
	}
	return []finding{f}
}
