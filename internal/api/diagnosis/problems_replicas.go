package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
)

// replicaProblems returns the problems of a mirrored disk's replicas. The node that sends notifications may have no
// replica; it then relies on the flag that each node advertises for its own.
func (v *view) replicaProblems(svc *api.Service) (p []problem) {
	m := svc.Mirror
	add := func(text string, r remedy) {
		p = append(p, problem{Problem: newProblem(api.Warning, svc.Name, text, time.Time{}, r)})
	}
	if m == nil || m.Unheard {
		if old := svc.Select(func(i *api.Instance) bool { return v.reachable(i) && i.Has(api.FlagOutOfDate) }); len(old) > 0 {
			add("no up-to-date replica of the disk on "+titles(old, " and "), advise(v.adviceOnNodeFor(svc.Unit(), "srrctl show "+svc.Name)))
		}
		return p
	}
	if len(m.Copies) == 0 {
		if len(svc.Instances) == 1 && !m.Unrecorded {
			add("configured on "+svc.Instances[0].Title()+" only: a mirrored disk needs a second node", advise("configure it there, too; then: srrctl mirror create "+svc.Name))
		}
		return p
	}
	for i := range svc.Instances {
		if inst := &svc.Instances[i]; v.reachable(inst) && m.Of(inst.Title()) == nil {
			add("no replica on "+inst.Title()+", so it cannot run there", v.missingReplicaRemedy(svc, inst.Title()))
		}
	}
	for i := range m.Copies {
		n := v.NodeNamed(m.Copies[i].Node)
		if n != nil && n.State == api.NodeUp && svc.On(n.RouterID) == nil {
			r := advise("configure " + svc.Name + " on " + n.Title() + ", as on " + v.Node)
			if v.Shared != nil {
				r = advise("add it to nodes with srrctl config edit " + svc.Name + "; or srrctl mirror remove " + svc.Name + " " + n.Title())
			}
			add(n.Title()+" has a replica, but the service is not configured there, so that replica is not kept up to date", r)
		}
	}
	if len(svc.Running()) == 0 && !slices.ContainsFunc(m.Copies, mayHaveData) {
		add("no replica is usable", advise("repair a device; "+Recreation(svc.Name, len(svc.Instances))))
	}
	if old := v.staleReplicaProblem(svc); old != nil {
		p = append(p, *old)
	}
	if text := m.Differences(); text != "" && !m.Holder { // The primary has an alarm, of which it notifies itself.
		p = append(p, problem{Problem: newProblem(api.Warning, svc.Name, text, m.Verification.Ended, advise("srrctl show "+svc.Name))})
	}
	if m.Verification.Active() {
		p = append(p, problem{Problem: newProblem(api.Notice, svc.Name, "verification "+m.Verification.Words(), m.Verification.Began, advise("srrctl show "+svc.Name))})
	}
	return p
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
	concernsNode := func(step string) bool { return slices.Contains(strings.Fields(step), node) }
	if v.Shared != nil && slices.ContainsFunc(v.Shared.Steps, concernsNode) {
		return advise("wait for the remaining steps of the membership change")
	}
	a := addReplicaAction(svc.Name, node)
	if running := svc.Running(); len(running) == 1 && running[0].RouterID != v.RouterID {
		a.On = running[0].RouterID
		return actionRemedy(a, "on "+running[0].Title()+": ")
	}
	return actionRemedy(a, "")
}

// staleReplicaProblem reports the replicas that are not up to date; nil if all are.
func (v *view) staleReplicaProblem(svc *api.Service) *problem {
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
	return &problem{Problem: newProblem(api.Warning, svc.Name, text, since, advise("srrctl show "+svc.Name)), alarm: alarmKey{"copies", svc.Name}}
}
