package storagewitness

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// mirrorDevices matches the block devices of mirrored disks.
const mirrorDevices = "/dev/srr/*"

var (
	// hostLayer matches the kernel's names of devices that replicate or cache in the host. In a partition, each server could
	// read its own writes from them, and both would win the race.
	hostLayer    = regexp.MustCompile(`^(drbd|md|bcache)[0-9_]`)
	iscsiSession = regexp.MustCompile(`/session([0-9]+)/`)
)

// checkDevice refuses a block device that cannot decide between the two servers.
func checkDevice(t *target, c *Cluster) error {
	if sector, err := unix.IoctlGetUint32(int(t.Fd()), unix.BLKSSZGET); err == nil && sector > blockSize {
		return fmt.Errorf("has sectors of %d bytes: use a device with sectors of at most %d", sector, blockSize)
	}
	if readOnly, err := unix.IoctlGetUint32(int(t.Fd()), unix.BLKROGET); err == nil && readOnly != 0 {
		return errors.New("is read-only: give this server write access")
	}
	return checkLayers(layers(sysfsDir(t.info)), "/sys/class/iscsi_connection", c)
}

// checkLayers takes the directories of block devices in sysfs, and that of the iSCSI connections.
func checkLayers(dirs []string, connections string, c *Cluster) error {
	own := ownDevices(c)
	for _, dir := range dirs {
		if what := own[dir]; what != "" {
			return fmt.Errorf("is or lies on %s: %s", what, independenceRemedy)
		}
		if name := filepath.Base(dir); hostLayer.MatchString(name) {
			return fmt.Errorf("is or lies on %s, which this server replicates or caches itself: use a disk that both servers access directly", name)
		}
		session := iscsiSession.FindStringSubmatch(dir)
		if session == nil {
			continue
		}
		portal, _ := os.ReadFile(filepath.Join(connections, "connection"+session[1]+":0", "persistent_address"))
		if err := checkServer(strings.TrimSpace(string(portal)), c); err != nil {
			return err
		}
	}
	return nil
}

// ownDevices describes the block devices that the cluster serves or uses, by their directory in sysfs.
func ownDevices(c *Cluster) map[string]string {
	paths := map[string]string{}
	mirrors, _ := filepath.Glob(mirrorDevices)
	for _, path := range mirrors {
		paths[path] = "the mirrored disk " + filepath.Base(path)
	}
	maps.Copy(paths, c.Devices)
	own := map[string]string{}
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		if !strings.HasPrefix(path, "/dev/") {
			continue // a file, whose file system may hang
		}
		if info, err := os.Stat(path); err == nil && isBlockDevice(info) {
			own[sysfsDir(info)] = paths[path]
		}
	}
	return own
}

// sysfsDir returns the directory of a block device.
func sysfsDir(info fs.FileInfo) string {
	number := info.Sys().(*syscall.Stat_t).Rdev
	return resolved(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(number), unix.Minor(number)))
}

func resolved(path string) string {
	if dir, err := filepath.EvalSymlinks(path); err == nil {
		return dir
	}
	return path
}

// layers returns the directory of a device, and those of all devices below it.
func layers(dir string) []string {
	all := []string{dir}
	below, _ := filepath.Glob(dir + "/slaves/*")
	if _, err := os.Stat(dir + "/partition"); err == nil {
		below = append(below, filepath.Dir(dir))
	}
	for _, lower := range below {
		all = append(all, layers(resolved(lower))...)
	}
	return all
}
