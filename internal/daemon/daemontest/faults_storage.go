package daemontest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"srr/internal/identity"
	"srr/internal/platform/platformtest"
)

var storageFaults = []*verb{
	{
		name:      "damaged-certificate",
		onWitness: true,
		needsCalm: true,
		do:        damageCertificate,
	},
	{name: "disk-slow", cost: fixed(writesPerMove * slowAccess), onWitness: true, do: updateDisk, repair: undo(updateDisk)},
	{name: "disk-hang", detection: hungDisk, isLatent: true, onWitness: true, do: updateDisk, repair: undo(updateDisk)},
	{name: "disk-full", detection: atOnce, isLatent: true, onWitness: true, do: updateDisk, repair: undo(updateDisk)},
	{
		name:    "storage-hang",
		applies: func(f Features) bool { return f.Voters == StorageWitness },
		do:      func(s *step) { s.node.Host.SetStorage(platformtest.Storage{Fault: platformtest.Fault{Hung: true}}) },
		repair:  func(s *step) { s.node.Host.SetStorage(platformtest.Storage{}) },
	},
}

// damageCertificate empties the file for a while. Only that member can notice it, and every server must report it.
func damageCertificate(s *step) {
	path := filepath.Join(s.node.pki, identity.FileNode)
	intact, err := os.ReadFile(path)
	s.site.must(err)
	s.site.must(os.WriteFile(path, nil, 0o644))
	time.Sleep(agreeWithin)
	for _, m := range s.site.servers {
		if output, code := m.status(); code == 0 || !strings.Contains(output, "[certificate]") {
			s.judge.report(Disagree, "", fmt.Sprintf("status on %s, want the certificate alarm of %s:\n%s", m.name, s.node.name, output))
		}
	}
	s.site.must(os.WriteFile(path, intact, 0o644))
}

// slowAccess is the latency of an overloaded disk.
const slowAccess = 200 * time.Millisecond

// writesPerMove is how many writes, one after another, a stop and a start may wait for.
const writesPerMove = 10

// updateDisk gives the disk of a node all its outstanding faults.
func updateDisk(s *step) {
	f := platformtest.Fault{Hung: s.judge.has(s.node, "disk-hang"), Full: s.judge.has(s.node, "disk-full")}
	if s.judge.has(s.node, "disk-slow") {
		f.Delay = slowAccess
	}
	s.node.Host.SetDisk(f)
}
