package blockdev

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// tapped records the data read.
type tapped struct {
	io.ReaderAt
	read []byte
}

func (t *tapped) ReadAt(p []byte, off int64) (int, error) {
	n, err := t.ReaderAt.ReadAt(p, off)
	t.read = append(t.read, p[:n]...)
	return n, err
}

// journaled makes a file system whose journal has so many transactions, each of the same 25 blocks.
func journaled(t *testing.T, size string, transactions int) *os.File {
	t.Helper()
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin")
	if _, err := exec.LookPath("debugfs"); err != nil {
		t.Skip("needs e2fsprogs:", err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "blocks"), bytes.Repeat([]byte(logged), 25*4096/len(logged)), 0o600); err != nil {
		t.Fatal(err)
	}
	debugfs := exec.Command("debugfs", "-w", "-f", "-", "disk")
	debugfs.Stdin = strings.NewReader(strings.Repeat("journal_open\njournal_write -b 9000-9024 blocks\njournal_close\n", transactions))
	mkfs := exec.Command("mke2fs", "-q", "-t", "ext4", "-b", "4096", "-N", "16384", "-E", "lazy_journal_init", "disk", size)
	for _, cmd := range []*exec.Cmd{mkfs, debugfs} {
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", cmd, err, out)
		}
	}
	f, err := os.Open(filepath.Join(dir, "disk"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

const logged = "acknowledged...\n"

// readJournal returns all that is read for a mount.
func readJournal(disk io.ReaderAt) []byte {
	device := &tapped{ReaderAt: disk}
	if j := dirtyJournal(device); j != nil {
		j.read()
	}
	return device.read
}

// TestReadJournal: the part to be replayed is read, and not the rest of the journal. The small disk's journal is
// fragmented; the large one has more extents than its inode holds.
func TestReadJournal(t *testing.T) {
	for _, c := range []struct {
		size         string
		transactions int
	}{{"64M", 0}, {"64M", 7}, {"130G", 7}} {
		read, want := readJournal(journaled(t, c.size, c.transactions)), c.transactions*25*4096
		if got := bytes.Count(read, []byte(logged)) * len(logged); got != want || len(read) > want+2*readAtOnce {
			t.Errorf("%+v: %d bytes were read, and %d of the %d to be replayed", c, len(read), got, want)
		}
	}
}

// TestReadDamagedJournal: prefetching terminates on any content, so that the mount can run.
func TestReadDamagedJournal(t *testing.T) {
	f := journaled(t, "64M", 2)
	j := dirtyJournal(f)
	disk, err := io.ReadAll(f)
	if err != nil || len(j.extents) < 2 {
		t.Fatal(j, err)
	}
	at := j.extents[0].at * j.blockSize
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		places := []int64{superblockAt + 0x18 + random.Int64N(4), superblockAt + 0x10C + random.Int64N(60), at + random.Int64N(32)}
		i := places[random.IntN(len(places))]
		was := disk[i]
		disk[i] = byte(random.Uint32())
		if read := readJournal(bytes.NewReader(disk)); len(read) > 4<<20 {
			t.Fatalf("byte %d is %#x: %d bytes were read", i, disk[i], len(read))
		}
		disk[i] = was
	}
}
