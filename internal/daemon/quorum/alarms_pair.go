package quorum

import (
	"fmt"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/lease"
)

// lasts reports whether a condition has held for long enough for an alarm. A restart of a server takes less.
func lasts(now, since time.Duration) bool { return since > 0 && now >= since+silentFor }

// raisePairAlarms raises the alarms about a storage witness and its two servers.
func (q *Quorum) raisePairAlarms(now time.Duration, s *status) {
	c := q.host.Config()
	q.raise(alarm.Alone, "", aloneAlarm(now, s, c.Name))
	q.raise(alarm.TwoHistories, "", historiesAlarm(now, &s.pair, c.Name))
	configured := lease.NewSet(c.Quorum.Members())
	q.raise(alarm.StorageWitness, configured.Storage.Node, candidateAlarm(now, s, &configured.Storage))
	if a := storageAlarm(now, s, c.Name); a.Text != "" { // it takes precedence over a candidate with the same name
		q.raise(alarm.StorageWitness, s.set.Storage.Node, a)
	}
}

// aloneAlarm has no text unless a server continues alone. A node without quorum has that alarm instead.
func aloneAlarm(now time.Duration, s *status, self string) api.Alarm {
	if !lasts(now, s.pair.aloneSince) || !s.hasQuorum {
		return api.Alarm{}
	}
	alone, absent, storage := s.set.Alone(), s.set.Absent.Node, s.set.Storage.Node
	a := api.Alarm{
		Text:   fmt.Sprintf("%s continues alone: if it fails or is shut down, strict services stop, since %s cannot replace it until it has rejoined", alone, absent),
		Advice: fmt.Sprintf("%s rejoins by itself once it responds and can write, and %s can use the storage witness %s", absent, alone, storage),
	}
	if self != alone {
		a.Advice += "; on " + alone + ": srrctl quorum"
	}
	return a
}

// mergeShownFor is how long a notice recalls a merge. A replica that was set aside has an alarm of its own.
const mergeShownFor = alarm.TwoHistoriesFor

// historiesAlarm has no text unless both servers have continued alone.
func historiesAlarm(now time.Duration, p *pairStatus, self string) api.Alarm {
	a, h := api.Alarm{}, p.history
	if h.Rival == "" {
		a.Severity = api.Notice
		h = p.merged
	}
	if h.Rival == "" || p.history.Rival == "" && now >= p.mergedAt+mergeShownFor {
		return api.Alarm{}
	}
	survivor, other := self, h.Rival
	if !h.Survives {
		survivor, other = h.Rival, self
	}
	a.Text = fmt.Sprintf("both servers have continued alone, so strict services may have run twice: the records of %s count, "+
		"and the replicas of %s were set aside", survivor, other)
	return a
}

// storageAlarm has no text unless the storage witness has a fault.
func storageAlarm(now time.Duration, s *status, self string) api.Alarm {
	if !lasts(now, s.pair.faultSince) {
		return api.Alarm{}
	}
	v, servers := s.storage(), s.set.Hosts()
	effect := fmt.Sprintf("the loss of %s or %s can stop strict services", servers[0].Node, servers[1].Node)
	switch {
	case s.set.Version == 0:
		effect = "the quorum cannot form"
	case s.set.Alone() == self && !v.Responding:
		effect = s.set.Absent.Node + " cannot rejoin"
	}
	a := api.Alarm{Text: fmt.Sprintf("the storage witness %s is unusable, so %s: %s", v.Node, effect, v.Fault), Absent: v.Node}
	switch readmit := api.ReadmitAction(v.Node); {
	case v.StorageLost:
		a.Action = readmit
		a.Advice = "restore the path; or, if the storage was replaced: " + readmit.Command()
	case s.set.Version > 0 && !v.Responding:
		a.Advice = "repair the storage, or this node's access to it; if it was erased: " + readmit.Command()
	}
	return a
}

// candidateAlarm has no text unless this node cannot use a configured storage witness that does not vote yet.
func candidateAlarm(now time.Duration, s *status, candidate *lease.Member) api.Alarm {
	if !lasts(now, s.pair.candidateSince) || !candidate.IsStorage() || s.set.Version == 0 {
		return api.Alarm{}
	}
	return api.Alarm{
		Severity: api.Notice,
		Text:     fmt.Sprintf("the storage witness %s is configured and does not vote yet: %s", candidate.Node, s.pair.candidateFault),
		Advice:   "admit it with srrctl quorum set, which also initializes blank storage",
	}
}

// noQuorumAlarm says why this node has no quorum.
func noQuorumAlarm(s *status) api.Alarm {
	const effect = ", so strict services cannot run here"
	awaitWinner := func(winner, text string) api.Alarm {
		return api.Alarm{Text: "no quorum: " + winner + text + effect, Advice: "start " + winner + ", or repair the link to it"}
	}
	storage := s.storage()
	switch {
	case s.isBarred:
		return api.Alarm{
			Text:   "this node has returned while it is being fenced, and may lose its power" + effect,
			Advice: "wait for the fence agent; if the node is then off, power it on with srrctl fence NODE --on",
		}
	case s.bootstrapConflict != "":
		return api.Alarm{Text: "the voters have not formed a quorum, so strict services cannot run: " + s.bootstrapConflict}
	case s.pair.outbidBy != "" && s.pair.peerRuns:
		return api.Alarm{
			Text:   "no quorum: " + s.pair.outbidBy + " does not respond, but the storage witness shows that it runs and has continued alone" + effect,
			Advice: "repair the link to " + s.pair.outbidBy + "; do not power it off, since only it has the latest records",
		}
	case s.pair.outbidBy != "":
		return awaitWinner(s.pair.outbidBy, " does not respond, and the storage witness shows that it may have continued alone")
	case s.set.Alone() != "":
		return awaitWinner(s.set.Alone(), " has continued alone and does not respond")
	case storage != nil && storage.Fault != "" && s.set.Version > 0:
		return api.Alarm{Text: "no quorum: this node can use neither the other server nor the storage witness" + effect}
	}
	return api.Alarm{Text: "no quorum: this node cannot reach a majority of the voters" + effect}
}
