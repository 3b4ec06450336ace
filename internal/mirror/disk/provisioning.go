package disk

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// provisioning is how a device frees a range, such that it reads as zeros from then on.
type provisioning struct {
	block bool        // a block device, not a file
	frees atomic.Bool // true until freeing a range has failed
	thin  *thinVolume
}

// Frees reports whether Zero takes much less time than writing the range would.
func (p *provisioning) Frees() bool { return p.frees.Load() }

func (p *provisioning) probe(f *os.File) {
	var s unix.Stat_t
	if unix.Fstat(int(f.Fd()), &s) != nil {
		return
	}
	p.block = s.Mode&unix.S_IFMT == unix.S_IFBLK
	if !p.block { // A hole behind the end changes nothing.
		p.frees.Store(unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, s.Size+header, header) == nil)
		return
	}
	dir := sysfs(s.Rdev)
	if _, err := os.Stat(dir + "/dm"); err == nil {
		p.thin = thinVolumeOf(s.Rdev)
	}
	// A disk that zeroes and cannot discard does so at the speed of its medium. One that only discards may read
	// as anything afterwards.
	zeroes := queueLimit(dir, "write_zeroes_max_bytes") > 0
	if p.thin != nil {
		zeroes = !p.thin.exposes
	}
	p.frees.Store(zeroes && queueLimit(dir, "discard_max_bytes") > 0)
}

// queueLimit reads a limit of a device in sysfs; 0: it has none.
func queueLimit(dir, name string) int64 {
	text, err := os.ReadFile(filepath.Join(dir, "queue", name))
	if err != nil { // a partition has those of its disk
		text, _ = os.ReadFile(dir + "/../queue/" + name)
	}
	n, _ := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	return n
}
