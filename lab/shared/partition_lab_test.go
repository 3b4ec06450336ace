//go:build lab

package shared

import (
	"fmt"
	"slices"
	"testing"

	"srr/internal/api"
	"srr/lab/statuscheck"
)

// TestSharedPartition: beside OSPF, both sides of a partition edit a service and revoke a user.
func TestSharedPartition(t *testing.T) {
	b := newSharedBed(t, "two")
	// The strict service runs in the majority, the other one in the minority.
	definitions := func(preference int) string {
		p := fmt.Sprint("preference: ", preference)
		return b.file(b.ledgerService("major", p, "exclusion: strict", preferN1), b.ledgerService("minor", p, "nodes: [n3]"))
	}
	preferences := func() [2]int { return [2]int{b.instance(n2, "major").Preference, b.instance(n3, "minor").Preference} }
	b.change(n2, "config", "apply", definitions(100))
	b.settle(n1, "major")
	b.settle(n3, "minor")
	b.issueUser(n2, "alice")
	b.issueUser(n3, "bob")
	b.issueUser(n3, "carol")
	b.awaitAccepted("alice", servers...)
	b.awaitAccepted("bob", servers...)

	b.cut(n3, true)
	b.revokeUser(n2, "alice")
	b.revokeUser(n3, "bob")
	b.ExpectSrrctl(n3, refused, "--down n1", "config", "apply", definitions(120), "--yes")
	if r := b.change(n2, "config", "apply", definitions(110)); !slices.Equal(r.Absent, []string{n3}) {
		t.Errorf("absent: %v", r.Absent)
	}
	b.change(n3, "config", "apply", definitions(120), "--down", n1, "--down", n2)
	b.awaitRevoked("alice", n1, n2)
	b.awaitRevoked("bob", n3)

	b.cut(n3, false)
	for _, host := range servers {
		b.Eventually("the conflict on "+host, func() bool {
			return slices.ContainsFunc(b.snapshot(host).Alarms, func(a api.Alarm) bool { return a.Code == "config-conflict" })
		})
	}
	revocationsHold := func() {
		b.awaitRevoked("alice", servers...)
		b.awaitRevoked("bob", servers...)
		b.awaitAccepted("carol", servers...)
	}
	revocationsHold()
	diverged := statuscheck.Cluster{Servers: servers, Voters: len(servers), Faulty: true, Snapshot: b.request}
	b.Retry("the end of the partition", func() error { return diverged.Settled(b.Ctx) })
	b.ExpectSrrctl(n1, refused, "config resolve", "config", "apply", definitions(130), "--yes")
	if got := preferences(); got != [2]int{110, 120} {
		t.Errorf("a server has left its branch: the preferences are %v", got)
	}
	b.requireOneRun("during the conflict", "major", "minor")

	b.change(n3, "config", "resolve", "--keep", n1)
	b.awaitCurrent(servers...)
	b.Eventually("the kept branch", func() bool { return preferences() == [2]int{110, 110} })
	revocationsHold()
	b.change(n1, "config", "apply", definitions(130))
	b.requireOneRun("after the conflict", "major", "minor")
}
