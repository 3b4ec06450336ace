//go:build lab

package fill

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// TestLostAndFoundGetsTheLabelOfTheSource needs root, to set a label without SELinux.
func TestLostAndFoundGetsTheLabelOfTheSource(t *testing.T) {
	const want = "system_u:object_r:var_t:s0\x00"
	source, target := t.TempDir(), t.TempDir()
	must(t, unix.Setxattr(source, selinuxAttribute, []byte(want), 0))
	must(t, os.Mkdir(filepath.Join(target, lostAndFound), 0o700))
	root, err := os.Open(target)
	must(t, err)
	defer root.Close()

	job := &Job{Source: &Source{Dir: source}}
	must(t, job.adoptLostAndFound(int(root.Fd())))

	label := make([]byte, len(want))
	if _, err := unix.Getxattr(filepath.Join(target, lostAndFound), selinuxAttribute, label); string(label) != want {
		t.Errorf("%s has the label %q (%v), want %q", lostAndFound, label, err, want)
	}
}
