package disk

import (
	"io"

	"srr/internal/mirror"
)

// The header is written more often than any data, so a power cut tends to leave its sectors unreadable. That
// must not cost the replica: an unreadable head counts as a torn one, and an unreadable block of the dirty
// bitmap as all set.

// readBlocks fills the blocks that cannot be read with a byte, and returns the error of the last one.
func readBlocks(device io.ReaderAt, p []byte, off int64, fill byte) (failed error) {
	if _, err := device.ReadAt(p, off); err == nil {
		return nil
	}
	for at := 0; at < len(p); at += mirror.BlockSize {
		block := p[at:][:mirror.BlockSize]
		if _, err := device.ReadAt(block, off+int64(at)); err != nil {
			failed = err
			for i := range block {
				block[i] = fill
			}
		}
	}
	return failed
}

// repairHeader rewrites the parts of the header that load found outdated or unreadable.
func (d *Disk) repairHeader() error {
	if d.unreadable != nil {
		if err := d.saveBitmap(0, len(d.dirty)); err != nil {
			return err
		}
	} else if !d.rewrite {
		return nil
	}
	return d.SaveHead(d.head)
}

// Mended returns the read error in the header that Open has repaired, or nil.
func (d *Disk) Mended() error { return d.unreadable }
