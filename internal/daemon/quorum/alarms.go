package quorum

import (
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/daemon/subsystem"
	"srr/internal/lease"
)

// silentFor is how long a voter may be silent without an alarm: its srrd or its host may be restarting.
const silentFor = alarm.VoterAfter

// Tick implements subsystem.Subsystem.
func (q *Quorum) Tick(now time.Duration) {
	q.alarms = subsystem.AlarmSet{}
	if q.idle() {
		q.raise(alarm.Quorum, "", api.Alarm{Text: q.fault})
		return
	}
	s := q.currentStatus()
	q.reportVoters(s, now)
	q.reportStops()
	q.tickWatchdog(now)
	if !s.hasQuorum && now > q.leases().started+q.leases().timing.Length/2 {
		q.raise(alarm.Quorum, "", noQuorumAlarm(s))
	}
	for i := range s.voters {
		if v := &s.voters[i]; !v.IsStorage() {
			q.raise(alarm.Voter, v.Node, q.voterAlarm(now, v, s.voters))
		}
	}
	q.raisePairAlarms(now, s)
	if lines := q.fileDifferences(&s.set); lines != nil {
		q.raise(alarm.Voters, "", api.Alarm{Text: "quorum.voters differs from the current voters: " + lines[0]})
	}
	for key, unit := range s.units {
		if unit.Ending && !q.abandons(key) {
			cause := "no majority of the voters has renewed it in time"
			if unit.Yielded {
				cause = "this node has not renewed it, because the disk of paths.state has hung"
			}
			for id := range unit.Epochs {
				name := serviceName(q.host.Config().Config, id)
				q.raise(alarm.Lease, name, api.Alarm{Service: name, Text: "its lease is expiring: " + cause})
			}
		}
	}
	if s.unenforced != "" {
		q.raise(alarm.Fence, "", api.Alarm{Text: "strict services are not started here: " + s.unenforced})
	}
	c := q.host.Config()
	if q.fault != "" {
		q.raise(alarm.Voter, c.Name, api.Alarm{Text: q.fault})
	}
	_, listed := c.Quorum.Voter(c.Name)
	if v := q.ownVoter(); v != nil && (listed || indexOf(s.set.Hosts(), c.Name) >= 0) { // This node reaches its own voter without the port, so nothing else shows this fault here.
		q.raise(alarm.Listen, "votes", api.Alarm{Text: v.Binding().Fault})
	}
}

// abandons reports whether the core lets the lease of a unit expire. Its own alarm then says why.
func (q *Quorum) abandons(key string) bool {
	for unit, w := range q.wanted {
		if w.Abandoned && unit.String() == key {
			return true
		}
	}
	return false
}

// voterAlarm has no text if the voter is fine.
func (q *Quorum) voterAlarm(now time.Duration, v *lease.VoterStatus, all []lease.VoterStatus) api.Alarm {
	recent := now < max(v.Since, q.leases().started)+silentFor
	switch {
	case v.Node == q.host.Config().Name && q.abstains() != "":
		return api.Alarm{Text: "voter " + v.Node + " does not vote: " + q.abstains()}
	case v.WriteFault != "" && !v.StorageLost && (v.Responding || recent):
		return api.Alarm{Text: "voter " + v.Node + " cannot write: " + v.WriteFault}
	case recent:
	case !v.Responding: // without the reason, which may change with each attempt
		return api.Alarm{Text: "voter " + v.Node + " does not answer this node", Absent: v.Node}
	case v.StorageLost:
		return api.Alarm{Text: "voter " + v.Node + " has lost its voting state: " + readmitAdvice(v.Node, all), Action: readmit(v.Node, all)}
	}
	return api.Alarm{}
}

func (q *Quorum) raise(code alarm.Code, subject string, a api.Alarm) {
	q.alarms.Set(strings.TrimSpace(string(code)+" "+subject), api.NewAlarm(code, a))
}

// Alarms implements subsystem.Subsystem.
func (q *Quorum) Alarms() []subsystem.Alarm { return q.alarms.List() }
