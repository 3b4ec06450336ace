package quorum

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/medium"
)

// healthyPair is the status of a server with a storage witness. Its voters are lun, n1 and n2.
func healthyPair() *status {
	s := &status{hasQuorum: true, set: lease.NewSet([]lease.Member{{Node: "lun", Device: "/dev/sdb"}, {Node: "n1"}, {Node: "n2"}})}
	s.set.Version = 1
	for _, m := range s.set.Listed() {
		s.voters = append(s.voters, lease.VoterStatus{Member: m, Responding: true})
	}
	return s
}

func continueAlone(s *status) {
	s.set.Members, s.set.Absent = s.set.Members[:1], s.set.Members[1]
	s.voters[2].Absent = true
}

func TestUsablePair(t *testing.T) {
	const now = time.Minute
	for name, tt := range map[string]struct {
		change func(*status)
		want   string
	}{
		"healthy":             {func(*status) {}, "[lun n1 n2] of 3"},
		"evidence is old":     {func(s *status) { s.voters[0].Unknown = true }, "[n1 n2] of 3"},
		"storage just failed": {func(s *status) { s.voters[0].Responding, s.voters[0].Since = false, now-time.Second }, "[n1 n2] of 3"},
		"alone":               {continueAlone, "[n1] of 1"},
	} {
		s := healthyPair()
		tt.change(s)
		v := usableVoters(s, now)
		if got := fmt.Sprintf("%v of %d", v.Usable, v.Total); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}
}

// TestPairAlarms: a condition raises its alarm only once it has outlasted a restart.
func TestPairAlarms(t *testing.T) {
	const began = time.Minute
	s := healthyPair()
	continueAlone(s)
	s.pair = pairStatus{aloneSince: began, faultSince: began, candidateSince: began, candidateFault: "it is blank"}
	s.voters[0] = lease.VoterStatus{Member: s.set.Storage, StorageLost: true, Fault: "it is another one"}
	candidate := &lease.Member{Node: "nas", Device: "/mnt/witness"}
	for want, alarmAt := range map[string]func(now time.Duration) api.Alarm{
		"n2 cannot replace it until it has rejoined":               func(now time.Duration) api.Alarm { return aloneAlarm(now, s, "n1") },
		"so n2 cannot rejoin: it is another one":                   func(now time.Duration) api.Alarm { return storageAlarm(now, s, "n1") },
		"srrctl quorum replace lun lun":                            func(now time.Duration) api.Alarm { return storageAlarm(now, s, "n2") },
		"nas is configured and does not vote yet: it is blank; ad": func(now time.Duration) api.Alarm { return candidateAlarm(now, s, candidate) },
	} {
		if early := alarmAt(began + silentFor - 1); early.Text != "" {
			t.Errorf("too early: %s", early.Text)
		}
		if a := alarmAt(began + silentFor); !strings.Contains(a.Text+"; "+a.Advice, want) {
			t.Errorf("%q -> %q lacks %q", a.Text, a.Advice, want)
		}
	}
}

func TestNoQuorumInPair(t *testing.T) {
	for want, change := range map[string]func(*status){
		"n2 does not respond, and the storage witness shows": func(s *status) { s.pair.outbidBy = "n2" },
		"n1 has continued alone and does not respond":        continueAlone,
		"neither the other server nor the storage witness":   func(s *status) { s.voters[0].Fault = "it hangs" },
	} {
		s := healthyPair()
		change(s)
		if a := noQuorumAlarm(s); !strings.Contains(a.Text, want) {
			t.Errorf("%q lacks %q", a.Text, want)
		}
	}
}

// TestConfirmedByServers: a third server relies on the storage witness only while both servers report it as usable.
func TestConfirmedByServers(t *testing.T) {
	for name, change := range map[string]func(n2 *api.Node){
		"":         func(*api.Node) {},
		"down":     func(n2 *api.Node) { n2.State = api.NodeDown },
		"stale":    func(n2 *api.Node) { n2.ConfirmedAt = n2.ConfirmedAt.Add(-time.Hour) },
		"unusable": func(n2 *api.Node) { n2.Evidence.Usable = nil },
	} {
		s := &api.Snapshot{At: time.Unix(1e9, 0)}
		for _, server := range []string{"n1", "n2"} {
			n := api.Node{Name: server, State: api.NodeUp, ConfirmedAt: s.At}
			n.Evidence.Usable = []uint32{medium.NameHash("lun")}
			s.Nodes = append(s.Nodes, n)
		}
		change(&s.Nodes[1])
		if got := confirmedByServers(&healthyPair().set, s); got != (name == "") {
			t.Errorf("%q: %t", name, got)
		}
	}
}
