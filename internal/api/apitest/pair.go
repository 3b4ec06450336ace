package apitest

import (
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/status/diagnosis"
)

// Pair is the Healthy cluster with the storage witness lun in place of its witness host, after the given changes.
func Pair(changes ...func(*api.Snapshot)) api.Snapshot {
	s := Healthy()
	s.Quorum.Voters = []api.Voter{
		{Name: "lun", Device: "/dev/disk/by-id/wwn-0x5000c5001234", Since: ago(3 * time.Hour), RoundTripSeconds: 0.0008},
		s.Quorum.Voters[0], s.Quorum.Voters[1],
	}
	for _, change := range changes {
		change(&s)
	}
	diagnosis.AssessLoss(s.Quorum)
	return s
}

// StorageDown makes the storage witness of a Pair unusable.
func StorageDown(s *api.Snapshot) {
	lun := s.Quorum.Storage()
	lun.Fault, lun.Unconfirmed, lun.RoundTripSeconds = lun.Device+" does not respond", false, 0
	s.Alarms = append(s.Alarms, api.NewAlarm(alarm.StorageWitness, api.Alarm{Text: "the storage witness lun is unusable", Absent: "lun"}))
	unprotect(s)
}

// Rejoining lets n1 of a Pair continue alone, while n2 responds again.
func Rejoining(s *api.Snapshot) {
	s.Quorum.Alone = "n1"
	n2 := &s.Quorum.Voters[2]
	n2.Fault, n2.Rejoining = "has not rejoined yet", true
	s.Alarms = append(s.Alarms, api.NewAlarm(alarm.Alone, api.Alarm{Text: "n1 continues alone"}))
	unprotect(s)
}

// PeerDown lets n1 of a Pair continue alone, after n2 has lost power.
func PeerDown(s *api.Snapshot) {
	Rejoining(s)
	s.Nodes[1].State, s.Nodes[1].Since, s.Nodes[1].Expected = api.NodeDown, ago(9*time.Minute), api.ExpectedVoter
	s.Quorum.Voters[2] = api.Voter{Name: "n2", Address: "10.0.0.2:8444", Fault: "does not answer", Since: ago(9 * time.Minute)}
	lun := s.Quorum.Storage()
	lun.Fault, lun.Unconfirmed = "no recent evidence that both servers can use it", true
}

// Outbid leaves n1 of a Pair without quorum: n2 has won the race, and does not respond.
func Outbid(s *api.Snapshot) {
	s.Quorum.OutbidBy, s.Quorum.Reached = "n2", false
	s.Quorum.Voters[2] = api.Voter{Name: "n2", Address: "10.0.0.2:8444", Fault: "does not answer", Since: ago(9 * time.Minute)}
	s.Quorum.Leases[0] = api.Lease{Unit: s.Quorum.Leases[0].Unit}
	s.Alarms = append(s.Alarms, api.NewAlarm(alarm.Quorum, api.Alarm{Text: "no quorum"}))
}

func unprotect(s *api.Snapshot) {
	for i := range s.Services {
		if svc := &s.Services[i]; svc.Strict() && svc.Protected.Yes() {
			svc.Protected = &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseQuorum, Node: "n2", Reason: "the standby n2 would have no quorum"}
		}
	}
}
