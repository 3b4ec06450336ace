package disk

import (
	"errors"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

// NextData returns the first range from off on that may have data, in whole blocks, up to end; empty: there is none. Only a
// sparse file is known to have holes.
func (d *Disk) NextData(off, end int64) mirror.Range {
	from, err := d.seek(off, unix.SEEK_DATA)
	if err != nil || from < off {
		return mirror.Range{Off: off, Length: end - off}
	}
	if from >= end {
		return mirror.Range{Off: end}
	}
	if to, err := d.seek(from, unix.SEEK_HOLE); err == nil && to > from {
		end = min(end, (to+mirror.BlockSize-1)/mirror.BlockSize*mirror.BlockSize)
	}
	from -= from % mirror.BlockSize
	return mirror.Range{Off: from, Length: end - from}
}

// seek is lseek with offsets of the disk.
func (d *Disk) seek(off int64, whence int) (at int64, err error) {
	err = d.control(func(fd int) (err error) {
		at, err = unix.Seek(fd, d.Offset(off), whence)
		if errors.Is(err, unix.ENXIO) { // The missing tail of a truncated file is not a hole.
			at, err = unix.Seek(fd, 0, unix.SEEK_END)
		}
		return err
	})
	return at - d.Offset(0), err
}
