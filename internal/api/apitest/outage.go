package apitest

import (
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
)

// TwoDown is a cluster of three voting servers as n1 sees it after n2 and n3 have lost power. The strict service db has
// no quorum, and web runs on n1 without a standby.
func TwoDown() api.Snapshot {
	s := Shop()
	lost := ago(9 * time.Minute)
	s.Nodes[0].Flags = []string{api.FlagNoQuorum}
	s.Nodes[1].State, s.Nodes[1].Since, s.Nodes[1].Flags = api.NodeDown, lost, nil
	s.Quorum = &api.Quorum{Node: "n1", Set: 1, Leases: []api.Lease{{Unit: "db"}}}
	s.Alarms = []api.Alarm{api.NewAlarm(alarm.Quorum, api.Alarm{Text: "no quorum: this node cannot reach a majority of the voters", Since: lost})}
	s.Units = []api.Unit{{Name: "db", Members: []string{"db"}}, {Name: "web", Members: []string{"web"}, Eligible: 1}}
	db := api.Service{Name: "db", Local: true}
	web := api.Service{
		Name: "web", Local: true, Served: &api.Verdict{Answer: api.AnswerYes, Node: "n1"},
		Protected: &api.Verdict{Answer: api.AnswerNo, Cause: api.CauseNoStandby, Node: "n2", Reason: "no other node could take it over"},
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		n.Expected = api.ExpectedVoter
		voter := api.Voter{Name: n.Name, Self: n.Self}
		if !n.Self {
			voter.Fault = "does not answer"
			s.Alarms = append(s.Alarms, api.NewAlarm(alarm.Voter, api.Alarm{Text: "voter " + n.Name + " does not answer this node", Absent: n.Name, Since: lost}))
		}
		s.Quorum.Voters = append(s.Quorum.Voters, voter)
		standby := api.Instance{RouterID: n.RouterID, Node: n.Name, State: "active/stopped", Hold: api.Released}
		web.Instances = append(web.Instances, standby)
		standby.Flags = []string{api.FlagStrict}
		db.Instances = append(db.Instances, standby)
	}
	web.Instances[0].State, web.Instances[0].Hold = "active/started", api.Held
	s.Services = []api.Service{db, web}
	return s
}
