//go:build lab

package shared

import (
	"os"
	"regexp"
	"testing"

	"srr/lab/labtest"
)

// TestSharedReplaceFounder: the host that created the CA and runs all services is destroyed. The others revoke and
// renew without it, and a blank host takes its vote, its replica and its preferences.
func TestSharedReplaceFounder(t *testing.T) {
	b := newSharedBed(t, "lan")
	b.blank(replicas...)
	b.change(n1, "config", "apply", b.file(b.diskService(), b.ledgerService("app", "exclusion: strict", preferN1)))
	b.createMirror()
	b.awaitRunning(n1, "app")
	b.forbidTwoPrimaries()
	w := b.startWriter()
	b.issueUser(n1, "alice")
	b.awaitAccepted("alice", n2, n3)
	b.AwaitSrrctl(n3, "alice", "ca", "--dir", b.pki(n3), "list")
	b.issueUser(n2, "bob")
	expire := b.misdated(n2, -10)

	b.Must(b.Lab.KillDaemon(n1), b.Lab.PowerOff(n1))
	b.Must(os.RemoveAll(b.pki(n1)), os.RemoveAll(b.Lab.Path(n1, "state")))
	b.blank(n1)
	expire()
	b.revokeUser(n3, "alice")
	b.awaitRunning(n2, "disk")
	w.awaitWrites()
	b.awaitRevoked("alice", n2, n3)
	b.awaitRenewed(n2)

	token := regexp.MustCompile(`srr-join-\S+`).FindString(b.change(n3, "node", "replace", n1, "--down", n1).Join)
	b.Must(b.Lab.PowerOn(n1))
	b.configure(n1, "shared: true\n") // for the lab's paths
	b.Exec(n1, labtest.Built("srrctl"), "join", token, "--dir", b.pki(n1), "--config", b.Lab.Path(n1, "srr.yaml"), "--no-start")
	b.start(n1, labtest.Built("srrd"))
	b.awaitSettled()
	b.AwaitSrrctl(n2, "[UU]", "show", "disk")
	b.awaitRevoked("alice", n1)
	b.awaitAccepted("bob", n1)
	if got := b.instance(n1, "app").Preference; got != 200 {
		t.Errorf("the preference of the new n1 is %d", got)
	}
	for _, service := range []string{"app", "disk"} {
		b.awaitSuccess(n2, "move", service, n1)
		b.awaitRunning(n1, service)
	}

	b.Must(b.Lab.PowerOff(n3)) // A new lease now needs the vote of n1.
	b.awaitSuccess(n1, "move", "disk", n2)
	b.awaitRunning(n2, "disk")
	w.awaitWrites()
	b.AwaitSrrctl(n2, "[UU]", "show", "disk")
	w.stop()
	w.requireAllWrites()
	b.runs("app")
}
