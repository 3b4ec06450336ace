package blockdev

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Holders are what keeps a device busy after it was detached by force.
type Holders struct {
	mounts []string // of the device itself
	mapped []string // names of the device-mapper devices on it, such as logical volumes, from the top down
}

// Holders must be called before the device is detached: afterwards another disk can have its number.
func (d Device) Holders() Holders {
	h := Holders{mounts: d.MountPoints()}
	for _, above := range slices.Backward(d.stack()[1:]) {
		if name := above.attribute("dm/name"); name != "" && !slices.Contains(h.mapped, name) {
			h.mapped = append(h.mapped, name)
		}
	}
	return h
}

// Remove runs in the calling process, which must no longer serve the device. LVM cannot deactivate a volume whose
// physical volume has vanished, so the kernel is told to remove each one as soon as it is closed.
//
// The file systems on those volumes stay mounted: their users may still run, and would write below the mount point.
func (h Holders) Remove() error {
	errs := []error{unmountLazily(h.mounts)}
	for _, name := range h.mapped {
		if err := removeMapping(name); err != nil {
			errs = append(errs, fmt.Errorf("remove /dev/mapper/%s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

// removeMapping is dmsetup remove --deferred.
func removeMapping(name string) error {
	control, err := os.OpenFile("/dev/mapper/control", os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer control.Close()
	request := unix.DmIoctl{
		Version: [3]uint32{unix.DM_VERSION_MAJOR}, Data_size: unix.SizeofDmIoctl, Data_start: unix.SizeofDmIoctl, Flags: unix.DM_DEFERRED_REMOVE,
	}
	copy(request.Name[:len(request.Name)-1], name)
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, control.Fd(), unix.DM_DEV_REMOVE, uintptr(unsafe.Pointer(&request)))
	if errno == 0 || errno == unix.ENXIO { // it is gone already
		return nil
	}
	return errno
}
