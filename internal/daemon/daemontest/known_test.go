package daemontest

import (
	"slices"
	"strings"
	"time"
)

// knownFaults are the faults of the product that the rules find.
var knownFaults = []knownFault{
	{
		// A return is sent when it has lasted 2 s, and a new srrd does not know that its predecessor still owed one.
		name:  "no return follows if srrd restarts just after an outage",
		rules: []Rule{NoPage},
		text:  "want a notice that this is over",
		cause: senderRestartedBeforeReturn,
		shown: written(
			Features{Voters: StorageWitness, Groups: true},
			"srrd-dead @web; wait 26s; repair srrd-dead; wait 1.4s; kill @web; wait 26s"),
	},
	{
		// A new srrd assumes that its predecessor has reported each outage that it has saved, and repeats that after 40 s.
		name:  "failure is late if the only server restarts just after it has detected an outage",
		rules: []Rule{NoPage},
		text:  "want failure as its last notice",
		cause: restartedBeforeFailure,
		shown: written( // srrd saves only every few seconds, so an attempt may miss
			Features{Voters: StorageWitness, Preferred: true, Shared: true},
			strings.Repeat("power-off n2; wait 27s; wrong n1 db; wait 3s; reboot n1; repair wrong; wait 30s; recover; ", 4)+
				"wait 1s"),
	},
}

func senderRestartedBeforeReturn(j *judge, o *observed) bool {
	failure := o.failures[len(o.failures)-1]
	sender := j.site.member(failure.node.Host.Name)
	return slices.ContainsFunc(o.downtimes.all, func(down span) bool {
		owesReturn := span{began: down.ended.Add(-overhead), ended: down.ended.Add(noticeTime)}
		return down.ended.After(failure.sentAt) && j.anyStep(func(s *step) bool {
			return s.restartsDaemon && s.hits(sender) && owesReturn.contains(s.beganAt)
		})
	})
}

func restartedBeforeFailure(j *judge, o *observed) bool {
	const repeatedAfter = 40 * time.Second
	began := o.outages.of(j.site.observableClient()).began
	return j.anyServer(func(m *member) bool {
		down := j.hosts[m].down
		isNew := j.isUp(m) && down.heldWithin(silentJoinTime+j.site.Tolerance+repeatedAfter)
		isPrompt := j.anyStep(func(s *step) bool {
			if !s.isFault() || !s.concerns(o) || s.beganAt.Sub(began).Abs() > overhead {
				return false
			}
			owesFailure := span{began: s.beganAt, ended: s.beganAt.Add(s.detection(j.site.Features) + noticeTime)}
			return owesFailure.contains(down.began)
		})
		return isNew && isPrompt && j.hearsNoPeer(m)
	})
}

func (s span) contains(t time.Time) bool { return !t.Before(s.began) && !t.After(s.ended) }
