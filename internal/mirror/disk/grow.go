package disk

import (
	"fmt"

	"srr/internal/mirror"
)

// Fits refuses a size for which the device is too small. The device may have been enlarged since Open.
func (d *Disk) Fits(size int64) error {
	if d.external != nil {
		return d.fitsExternal(size)
	}
	has, err := sizeOf(d.file)
	if err != nil {
		return fmt.Errorf("read the size of %s: %w", d.path, err)
	}
	if has < header+size {
		return fmt.Errorf("%s has %d bytes, and needs %d since the mirror has grown: enlarge the device", d.path, has, header+size)
	}
	return nil
}

func (d *Disk) fitsExternal(size int64) error {
	if size <= d.Head().Size {
		return nil
	}
	room, err := sizeOf(d.file)
	if err == nil && room < size {
		err = fmt.Errorf("%s has %d bytes, and needs %d since the mirror has grown: enlarge the device", d.path, room, size)
	}
	return err
}

// Grow enlarges the replica to Plan(size). Dirty ranges stay dirty, wherever it is interrupted; the new range is not
// marked. No data may be written meanwhile. After an error the device has the old or the new header, so one must be
// saved before data are written again.
func (d *Disk) Grow(size int64) error {
	to, err := Plan(size)
	if err != nil {
		return err
	}
	if d.external != nil { // The padding of the last block becomes data, which changes its checksum.
		d.external.renewing.Lock()
		defer d.external.renewing.Unlock()
		if err := d.external.unseal(d.Head().Size-mirror.BlockSize, mirror.BlockSize, nil); err != nil {
			return err
		}
	}
	d.growing.Lock()
	defer d.growing.Unlock()
	d.marking.Lock()
	defer d.marking.Unlock()
	if from := d.geometry; to.Size < from.Size || to.Region%from.Region != 0 {
		return fmt.Errorf("the replica on %s cannot grow from %d bytes in regions of %d to %d in regions of %d", d.path, from.Size, from.Region, to.Size, to.Region)
	}
	if err := d.Fits(to.Size); err != nil {
		return err
	}
	if d.external != nil {
		if err := d.eraseDRBD(); err != nil {
			return err
		}
	}
	for _, step := range d.growth(to) {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// growth returns the durable steps of Grow. Each may be torn: a bit that is set needlessly only costs a comparison.
func (d *Disk) growth(to mirror.Geometry) []func() error {
	folded, words := mirror.NewDirtyBitmap(to.Regions()), len(d.dirty)
	for i := d.dirty.Next(0); i >= 0; i = d.dirty.Next(i + 1) {
		folded.Set(i / int(to.Region/d.geometry.Region))
	}
	coverBoth := func() error {
		d.dirty.Add(folded)
		return d.saveBitmap(0, words)
	}
	saveHead := func() error {
		h := d.Head()
		h.Geometry, h.Blank = to, false
		return d.SaveHead(h)
	}
	clearSurplus := func() error {
		d.geometry, d.dirty, d.durable = to, folded, newMarked(len(folded))
		if d.external != nil {
			d.external.end.Store(to.Size)
		}
		for i, w := range folded {
			d.durable[i].Store(w)
		}
		_ = d.saveBitmap(0, len(folded)) // as in Clear
		return nil
	}
	return []func() error{coverBoth, saveHead, clearSurplus}
}
