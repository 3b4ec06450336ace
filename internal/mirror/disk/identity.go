package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// identityFiles are the attributes in sysfs that identify a block device, in the order of preference.
var identityFiles = []string{"dm/uuid", "md/uuid", "wwid", "device/wwid", "serial", "device/serial", "loop/backing_file"}

// identify returns an identity of a device that outlasts reboots and does not depend on its name; "": it has none, like a
// virtual disk without a serial number.
func identify(f *os.File) string {
	var s unix.Stat_t
	if unix.Fstat(int(f.Fd()), &s) != nil {
		return ""
	}
	if s.Mode&unix.S_IFMT != unix.S_IFBLK {
		return fmt.Sprintf("inode %d", s.Ino)
	}
	return identifyIn(sysfs(s.Rdev))
}

func identifyIn(dir string) string {
	partition := ""
	if attribute(dir, "partition") != "" {
		partition = " from sector " + attribute(dir, "start")
		dir = filepath.Dir(dir)
	}
	for _, name := range identityFiles {
		if id := attribute(dir, name); id != "" {
			return fmt.Sprintf("%s %+.200q%s", filepath.Base(name), id, partition)
		}
	}
	return ""
}

// writeCount is the kernel's account of the writes to a device, by any program of this host.
type writeCount struct {
	Scope string // counts are comparable only within one boot, and one instance of the device
	Count string
}

// differs reports whether the device was certainly written to between two counts.
func (c writeCount) differs(o writeCount) bool {
	return c.Scope != "" && c.Scope == o.Scope && c.Count != o.Count
}

// countWrites returns the zero value if the kernel has no reliable count.
func countWrites(f *os.File) writeCount {
	var s unix.Stat_t
	boot := attribute("/proc/sys/kernel/random", "boot_id")
	if unix.Fstat(int(f.Fd()), &s) != nil || boot == "" {
		return writeCount{}
	}
	if s.Mode&unix.S_IFMT != unix.S_IFBLK { // the time of a file is up to its file system, or to a server
		return writeCount{}
	}
	const sectorsWritten, sectorsDiscarded = 6, 13
	dir := sysfs(s.Rdev)
	stat, instance := strings.Fields(attribute(dir, "stat")), attribute(dir, "diskseq")
	if attribute(dir, "partition") != "" { // its counters restart when the partition table is read again
		var node unix.Stat_t
		_ = unix.Stat(dir, &node)
		instance = fmt.Sprint(node.Ino)
	}
	if len(stat) <= sectorsDiscarded || instance == "" {
		return writeCount{}
	}
	return writeCount{fmt.Sprint(boot, " ", s.Rdev, " ", instance), stat[sectorsWritten] + " " + stat[sectorsDiscarded]}
}

// sysfs returns the directory of a block device.
func sysfs(device uint64) string {
	link := fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(device), unix.Minor(device))
	if dir, err := filepath.EvalSymlinks(link); err == nil {
		return dir
	}
	return link
}

// attribute returns "" if the file cannot be read.
func attribute(dir, name string) string {
	text, _ := os.ReadFile(filepath.Join(dir, name))
	return strings.Join(strings.Fields(string(text)), " ")
}
