package storagewitness

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// vmfsMagic begins the second MiB of a VMFS extent, whose first MiB may be blank.
const vmfsMagic = "\x0d\xd0\x01\xc0"

// checkBlank refuses storage that may belong to something else. The last MiB is where md, GPT, DRBD, ZFS and firmware
// RAID keep metadata.
func (t *target) checkBlank() error {
	if isBlockDevice(t.info) {
		if err := t.checkUnused(); err != nil {
			return err
		}
	}
	first, err := readAt(t.File, 0, int(min(t.size/blockSize*blockSize, areaSize+blockSize)))
	if err != nil {
		return err
	}
	if !isZero(first[:areaSize]) || bytes.HasPrefix(first[areaSize:], []byte(vmfsMagic)) {
		return errOtherData
	}
	end := t.size
	if !isBlockDevice(t.info) {
		end -= end % blockSize // O_DIRECT needs aligned offsets, and only a device ends with a whole sector
	}
	last, err := readAt(t.File, end-areaSize, areaSize)
	if err != nil {
		return err
	}
	if !isZero(last) {
		return errors.New("holds other data in its last MiB, where RAID, GPT, DRBD and ZFS keep metadata: check the path; if nothing needs that data, " + clearRemedy)
	}
	return nil
}

// checkUnused refuses a block device with partitions, a mount or a holder. The kernel refuses O_EXCL for the last two.
func (t *target) checkUnused() error {
	if partitions, _ := filepath.Glob(sysfsDir(t.info) + "/*/partition"); len(partitions) > 0 {
		return errors.New("has partitions: name an unused partition, or another device")
	}
	f, err := os.OpenFile(t.ownPath(), readFlags|os.O_EXCL, 0)
	if errors.Is(err, unix.EBUSY) {
		return errors.New("is mounted, or in use by LVM, RAID, multipath or swap: name an unused device; with multipath, name the one in /dev/mapper")
	}
	if err != nil {
		return failed("opened", err)
	}
	return f.Close()
}
