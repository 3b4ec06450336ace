//go:build lab

package shared

import (
	"testing"
)

// TestSharedRename: a mirror under writes and a member of a strict group are renamed while their standby is
// partitioned. Removing the mirror afterwards erases nothing.
func TestSharedRename(t *testing.T) {
	b := newSharedBed(t, "lan")
	b.blank(replicas...)
	member := []string{"nodes: [n1, n2]", "group: app", "exclusion: strict"}
	b.change(n3, "config", "apply", b.file(b.diskService(), b.ledgerService("db", member...), b.ledgerService("web", append(member, "depends-on: [db]")...),
		"groups:\n  app: {per-node: {n1: {preference: 200}}}\n"))
	b.createMirror()
	b.forbidTwoPrimaries()
	w := b.startWriter()
	b.awaitRunning(n1, "web")
	epoch, groupEpoch := b.instance(n1, "disk").Epoch, b.runs("db").Last().Epoch

	b.cut(n2, true)
	b.change(n3, "config", "rename", "disk", "store")
	b.change(n1, "config", "rename", "db", "database")
	b.awaitRunning(n1, "store")
	b.awaitRunning(n1, "database")
	b.awaitRunning(n1, "web")
	w.awaitWrites()
	renamed := b.instance(n1, "store").Epoch
	if h := b.runs("db"); renamed <= epoch || h.Last().Epoch < groupEpoch {
		t.Errorf("the epoch of the mirror went from %d to %d; the runs of db: %s", epoch, renamed, h)
	}
	if b.instance(n2, "disk").State == "" {
		t.Error("the partitioned standby no longer has the old name")
	}

	b.cut(n2, false)
	b.awaitCurrent(servers...)
	b.AwaitSrrctl(n1, "[UU]", "show", "store")
	b.awaitSuccess(n1, "move", "store", n2)
	b.awaitSuccess(n1, "move", "app", n2)
	b.awaitRunning(n2, "store")
	b.awaitRunning(n2, "web")
	w.awaitWrites()
	if h, moved := b.runs("db"), b.instance(n2, "store").Epoch; moved <= renamed || h.Last().Epoch <= groupEpoch {
		t.Errorf("the epoch of the mirror went from %d to %d; the runs of db: %s", renamed, moved, h)
	}
	b.runs("web")
	b.AwaitSrrctl(n2, "[UU]", "show", "store")
	w.stop()

	before := b.awaitCurrent(servers...)
	b.change(n3, "config", "remove", "store")
	b.awaitCurrent(servers...)
	for _, host := range replicas {
		if b.serves(host, func() bool { return true }) {
			t.Errorf("%s serves the removed disk", host)
		}
	}
	w.requireAllWrites()

	b.change(n1, "config", "rollback", before.ID)
	w.requireReadable()
}
