package disk

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A thin volume of device-mapper (LVM) cannot zero a range. It reads as zeros where it has no chunk, and a discard
// unmaps whole chunks, but only as a best effort. So ranges that may still be mapped are read back.

// thinVolume is such a device.
type thinVolume struct {
	device uint64
	// exposes: its pool does not zero new chunks. Next to a write, blocks that read as zeros then show old data.
	exposes bool
}

// thinVolumeOf returns nil for any other device, and for a volume whose holes show an external origin.
func thinVolumeOf(device uint64) *thinVolume {
	if kind, _, err := target(device, 0); err != nil || kind != "thin" { // other tables may hold keys
		return nil
	}
	var major, minor uint32
	_, table, err := target(device, unix.DM_STATUS_TABLE_FLAG)
	if err != nil || len(table) != 2 {
		return nil
	}
	if _, err := fmt.Sscanf(table[0], "%d:%d", &major, &minor); err != nil {
		return nil
	}
	kind, pool, err := target(unix.Mkdev(major, minor), unix.DM_STATUS_TABLE_FLAG)
	if err != nil || kind != "thin-pool" {
		return nil
	}
	return &thinVolume{device: device, exposes: slices.Contains(pool, "skip_block_zeroing")}
}

// mappedPrefix returns the length of the prefix of a range that may be mapped: up to the volume's last chunk, or the
// whole range if that is unknown.
func (v *thinVolume) mappedPrefix(at, length int64) int64 {
	_, status, err := target(v.device, 0)
	if err != nil || len(status) != 2 {
		return length
	}
	if status[0] == "0" {
		return 0
	}
	last, err := strconv.ParseInt(status[1], 10, 64)
	if err != nil {
		return length
	}
	return min(max((last+1)*512-at, 0), length)
}

// target returns the type of the only target of a device, and its status or its table.
func target(device uint64, flags uint32) (kind string, words []string, err error) {
	control, err := os.Open("/dev/mapper/control")
	if err != nil {
		return "", nil, err
	}
	defer control.Close()
	var message struct {
		unix.DmIoctl
		spec unix.DmTargetSpec
		text [512]byte
	}
	message.DmIoctl = unix.DmIoctl{
		Version: [3]uint32{unix.DM_VERSION_MAJOR}, Data_size: uint32(unsafe.Sizeof(message)), Data_start: unix.SizeofDmIoctl,
		Flags: flags | unix.DM_NOFLUSH_FLAG, Dev: device,
	}
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, control.Fd(), unix.DM_TABLE_STATUS, uintptr(unsafe.Pointer(&message))); errno != 0 {
		return "", nil, errno
	}
	if message.Target_count != 1 || message.Flags&unix.DM_BUFFER_FULL_FLAG != 0 || message.Data_start != unix.SizeofDmIoctl {
		return "", nil, errors.New("it has several targets")
	}
	return unix.ByteSliceToString(message.spec.Target_type[:]), strings.Fields(unix.ByteSliceToString(message.text[:])), nil
}

// unmap discards a range of a thin volume, and returns the length of the prefix that may still be mapped.
func (d *Disk) unmap(at, length int64) int64 {
	// A discard takes time in proportion to its length, even where nothing is mapped.
	length = d.thin.mappedPrefix(at, length)
	if length == 0 {
		return 0
	}
	_ = d.control(func(fd int) error { // blocks that stay mapped are overwritten
		bounds := [2]uint64{uint64(at), uint64(length)}
		_, _, _ = unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.BLKDISCARD, uintptr(unsafe.Pointer(&bounds)))
		return nil
	})
	return d.thin.mappedPrefix(at, length)
}

// Exposes reports whether the device is a thin volume on which unwritten blocks can change.
func (d *Disk) Exposes() bool { return d.thin != nil && d.thin.exposes }
