package apitest

import (
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/status/diagnosis"
)

// Now is the time of the fixtures.
var Now = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// The nodes of the Shop cluster.
const (
	N1 = routerid.ID(0x0a000001) // 10.0.0.1
	N2 = routerid.ID(0x0a000002)
	N3 = routerid.ID(0x0a000003)
)

// ago is a time before Now.
func ago(d time.Duration) time.Time { return Now.Add(-d) }

// Hostile is text as an attacker would put it into a failure or an output: it
// clears the screen, sets the title, hides what follows and reverses it.
const Hostile = "boom\x1b[2J\x1b]0;owned\a\r\x00\u202eevil\nnext\x9b31m"

// Shop is a cluster of three nodes as n1 sees it: the group shop (a disk and
// a web server) runs on n1, dns runs on n2 and failed on n1, ftp is stopped by
// an operator, mail runs nowhere, and n3 is down.
func Shop() api.Snapshot {
	s := api.Snapshot{
		Cluster: "prod", RouterID: N1, Node: "n1", Software: "1.0.0", At: Now, Sequence: 41,
		Medium: api.Medium{Kind: "ospf (frr)", State: api.MediumUp, Since: ago(3 * time.Hour), Neighbors: []routerid.ID{0x0a0000fe}},
		Gate:   api.Gate{State: api.GateOpen, Since: ago(3 * time.Hour)},
		Alarms: []api.Alarm{{Severity: api.Warning, Code: "digest", Since: ago(9 * time.Minute), Service: "dns", RouterID: N3, Text: "its record cannot be read: " + Hostile}},
		Nodes: []api.Node{
			{RouterID: N1, Name: "n1", Self: true, State: api.NodeUp, Source: "self", Since: ago(3 * time.Hour), Software: "1.0.0", Console: "10.0.0.1:8443", Flags: []string{"settled"}},
			{RouterID: N2, Name: "n2", State: api.NodeUp, Source: "spf", Since: ago(50 * time.Hour), Software: "0.9.0", Flags: []string{"settled", api.FlagDrained}},
			{RouterID: N3, Name: "n3", State: api.NodeDown, Source: "bfd", Since: ago(9 * time.Minute), Software: "1.0.0"},
		},
		Units: []api.Unit{
			{Name: "dns", Members: []string{"dns"}, Ranking: []routerid.ID{N2}, Eligible: 1},
			{Name: "ftp", Members: []string{"ftp"}, Ranking: []routerid.ID{N1, N2}, Eligible: 2, Intent: &api.Intent{Kind: api.IntentStopped, Author: "anna", Reason: "licence ran out"}},
			{Name: "mail", Members: []string{"mail"}, Eligible: 0},
			{Name: "shop", Group: true, Members: []string{"disk", "web"}, Ranking: []routerid.ID{N1, N2}, Eligible: 2, Intent: &api.Intent{Kind: api.IntentPrefer, Node: N1, Until: Now.Add(8 * time.Hour), Author: "anna"}},
		},
		Services: shopServices(), Quorum: ShopQuorum(),
	}
	s.Nodes[0].ConfirmedAt, s.Nodes[1].ConfirmedAt, s.Nodes[2].ConfirmedAt = ago(12*time.Second), ago(40*time.Second), ago(10*time.Minute)
	addEvidence(&s)
	s.Services[1].Protected = &api.Verdict{
		Answer: api.AnswerNo, Cause: api.CauseNoStandby, Node: "n1", Reason: "no other node could take it over (n1: failed)", ConfirmedAt: s.Nodes[0].ConfirmedAt,
	}
	s.Services[1].Instances[0].Preflight = &api.Preflight{Result: api.PreflightFailed, Fault: "unit named.service is not installed"}
	return s
}

// Healthy is the Shop cluster with nothing wrong: n1 and n2 are up, the strict group shop runs on n1 and
// dns on n2, and each node protects the other. mail is configured on n2 only.
func Healthy() api.Snapshot {
	s := Shop()
	s.Alarms, s.Nodes = nil, s.Nodes[:2]
	s.Nodes[1].Flags, s.Nodes[1].Software = []string{"settled"}, s.Software
	s.Units, s.Services = slices.Delete(s.Units, 1, 2), slices.Delete(s.Services, 2, 3) // ftp
	s.Units[0].Ranking, s.Units[0].Eligible, s.Units[2].Intent = []routerid.ID{N2, N1}, 2, nil
	disk, dns, mail := &s.Services[0], &s.Services[1], &s.Services[2]
	disk.Mirror.Copies = disk.Mirror.Copies[:2]
	dns.Instances = dns.Instances[:2]
	dns.Instances[0] = api.Instance{RouterID: N1, Node: "n1", State: "active/stopped", Since: ago(3 * time.Hour), Hold: api.Released, Claim: 7, Preference: 100}
	mail.Instances[0].State, mail.Instances[0].Failure = "active/started", nil
	s.Quorum.Voters[2].Fault, s.Quorum.Differs = "", nil
	for i := range s.Quorum.Voters {
		s.Quorum.Voters[i].Stops = nil
	}
	diagnosis.AssessLoss(s.Quorum)
	addEvidence(&s)
	return s
}

// addEvidence adds the evidence of a cluster in which n1 and n2 pass every preflight and protect each other.
func addEvidence(s *api.Snapshot) {
	yes := func(n *api.Node) *api.Verdict {
		return &api.Verdict{Answer: api.AnswerYes, Node: n.Name, ConfirmedAt: n.ConfirmedAt}
	}
	for i, w := range diagnosis.LocateAll(s) {
		svc := &s.Services[i]
		svc.Runs, svc.Why = w.Runs, w.Why
		for k := range svc.Instances {
			inst := &svc.Instances[k]
			inst.Preflight = &api.Preflight{Result: api.PreflightPassed}
			if svc.Group == "shop" && !inst.Has(api.FlagStrict) {
				inst.Flags = append(inst.Flags, api.FlagStrict)
			}
		}
		if w.Runs != api.Running {
			v := api.Verdict{Answer: api.AnswerNo, Cause: api.CauseNotRunning, Reason: string(w.Why)}
			if w.Why == api.WhyStopped {
				v.Answer, v.Cause = api.AnswerNotApplicable, api.CauseStopped
			}
			protected := v
			svc.Served, svc.Protected = &v, &protected
			continue
		}
		holder, standby := &s.Nodes[0], &s.Nodes[1]
		if w.On[0].RouterID == N2 {
			holder, standby = standby, holder
		}
		svc.Served, svc.Protected = yes(holder), yes(standby)
		if len(svc.Instances) == 1 {
			svc.Protected = &api.Verdict{Answer: api.AnswerNotApplicable, Cause: api.CauseSingleNode, Node: holder.Name, Reason: "configured on " + holder.Name + " only"}
		}
	}
}

func shopServices() []api.Service {
	started, stopped, failed := "active/started", "active/stopped", "active/failed"
	return []api.Service{
		{
			Name: "disk", Kind: "resource", Group: "shop", Critical: true, Local: true, Agent: "mirror at /srv/shop", File: "/etc/srr/srr.yaml:21:5", Mirror: ShopMirror(), Instances: []api.Instance{
				{RouterID: N1, Node: "n1", State: started, Since: ago(2 * time.Hour), Reason: "the primitive succeeded", Hold: api.Held, Claim: 4, Preference: 200},
				{RouterID: N2, Node: "n2", State: stopped, Since: ago(50 * time.Hour), Reason: "own echo heard", Hold: api.Released, Claim: 3, Preference: 100},
			},
		},
		{
			Name: "dns", Kind: "network", Addresses: []string{"192.0.2.53"}, Local: true, Agent: "systemd", File: "/etc/srr/conf.d/dns.yaml:3:5", OwnFile: true, CheckIntervalSeconds: 10, Instances: []api.Instance{
				{
					RouterID: N1, Node: "n1", State: failed, Since: ago(7 * time.Minute), Reason: "the primitive failed", Detail: Hostile, Hold: api.Released, Claim: 7, Preference: 100,
					Failure: &api.Failure{Code: "start failed", Exit: 3, Text: Hostile, Count: 2, At: ago(7 * time.Minute), Until: Now.Add(3 * time.Minute)},
				},
				{
					RouterID: N2, Node: "n2", State: started, Since: ago(6 * time.Minute), Reason: "the primitive succeeded", Hold: api.Held, Claim: 8, Preference: 100, Health: "up",
					Check: &api.LastCheck{At: ago(4 * time.Second), Text: "answered in 2 ms", TookSeconds: 0.002}, Flags: []string{api.FlagAnnounced},
					Addresses: []api.Address{{Address: "192.0.2.53", Owned: true, Announced: true}},
				},
				{RouterID: N3, Node: "n3", State: started, Since: ago(9 * time.Hour), LastKnown: ago(9 * time.Minute), Hold: api.Released, Claim: 6, Preference: 100},
			},
		},
		{
			Name: "ftp", Kind: "network", Addresses: []string{"192.0.2.21"}, Local: true, Agent: "make", File: "/etc/srr/conf.d/ftp.yaml:3:5", OwnFile: true, Instances: []api.Instance{
				{RouterID: N1, Node: "n1", State: stopped, Since: ago(30 * time.Minute), Reason: "an operator stopped the unit", Hold: api.Released, Claim: 2, Preference: 100},
				{RouterID: N2, Node: "n2", State: stopped, Since: ago(50 * time.Hour), Hold: api.Released, Preference: 100},
			},
		},
		{
			Name: "mail", Kind: "network", Addresses: []string{"192.0.2.25"}, Instances: []api.Instance{
				{
					RouterID: N2, Node: "n2", State: "active/failed held", Since: ago(20 * time.Minute), Hold: api.Held, Claim: 9, Preference: 100,
					Failure: &api.Failure{Code: "stop not verified", Text: "pid 812 still runs", Count: 1},
				},
			},
		},
		{
			Name: "web", Kind: "network", Group: "shop", DependsOn: []string{"disk"}, Critical: true, Addresses: []string{"192.0.2.80"}, Local: true, Agent: "make", File: "/etc/srr/srr.yaml:24:5", CheckIntervalSeconds: 10, Instances: []api.Instance{
				{
					RouterID: N1, Node: "n1", State: started, Since: ago(2 * time.Hour), Reason: "the primitive succeeded", Hold: api.Held, Claim: 4, Preference: 200, Health: "up",
					Check: &api.LastCheck{At: ago(3 * time.Second), Text: "200 OK", TookSeconds: 0.004}, Flags: []string{api.FlagAnnounced},
					Addresses: []api.Address{{Address: "192.0.2.80", Owned: true, Announced: true}},
					Pending:   &api.Pending{Action: "primitive check", Since: ago(time.Second), Deadline: Now.Add(4 * time.Second)},
				},
				{RouterID: N2, Node: "n2", State: stopped, Since: ago(50 * time.Hour), Reason: "own echo heard", Hold: api.Released, Claim: 3, Preference: 100},
			},
		},
	}
}
