package server

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestReplayJournal: what only the journal has comes to its place. A disk that was unmounted, or has
// another file system, is left alone, so it needs no e2fsck either.
func TestReplayJournal(t *testing.T) {
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin")
	if _, err := exec.LookPath("debugfs"); err != nil {
		t.Skip("needs e2fsprogs:", err)
	}
	t.Chdir(t.TempDir())
	const blockSize, block = 4096, 3000
	written := bytes.Repeat([]byte("acknowledged...\n"), blockSize/16)
	for name, content := range map[string][]byte{"block": written, "other": bytes.Repeat([]byte{0xff}, blockSize)} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	debugfs := exec.Command("debugfs", "-w", "-f", "-", "disk")
	debugfs.Stdin = strings.NewReader("journal_open\njournal_write -b 3000 block\njournal_close\n")
	for _, cmd := range []*exec.Cmd{exec.Command("mke2fs", "-q", "-t", "ext4", "-b", "4096", "disk", "16M"), debugfs} {
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", cmd, err, out)
		}
	}
	if err := replayJournal("disk"); err != nil {
		t.Fatal(err)
	}
	if disk, err := os.ReadFile("disk"); err != nil || !bytes.HasPrefix(disk[block*blockSize:], written) {
		t.Errorf("the block is not in its place: %v", err)
	}
	t.Setenv("PATH", filepath.Join(t.TempDir(), "missing"))
	for _, name := range []string{"disk", "other"} {
		if err := replayJournal(name); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
