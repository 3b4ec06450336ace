package disk

import (
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"srr/internal/mirror"
)

// wordsPerBlock is how many words of the dirty bitmap are written together.
const wordsPerBlock = mirror.BlockSize / 8

// bitmap is the dirty bitmap of an open replica.
type bitmap struct {
	marking sync.Mutex // held while the bitmap is written; guards dirty
	dirty   mirror.DirtyBitmap
	durable []atomic.Uint64 // the bits of dirty that are on disk, for readers without the lock

	batching sync.Mutex
	batch    *batch // the next batch to be written; nil: none
}

// batch is a group commit: the regions of all writes that have arrived during the last update of the bitmap.
type batch struct {
	regions [][2]int // first, and after the last
	done    chan struct{}
	err     error
}

// Bitmap returns the regions that were written since all replicas were in sync.
func (d *Disk) Bitmap() mirror.DirtyBitmap {
	d.marking.Lock()
	defer d.marking.Unlock()
	return d.dirty.Clone()
}

// Mark returns when the regions of a range are durably marked dirty. Usually they already are.
func (d *Disk) Mark(off, length int64) error {
	d.growing.RLock()
	defer d.growing.RUnlock()
	first, after := d.geometry.Touched(off, length)
	if d.allMarked(first, after) {
		return nil
	}
	d.batching.Lock()
	b, leads := d.batch, d.batch == nil
	if leads {
		b = &batch{done: make(chan struct{})}
		d.batch = b
	}
	b.regions = append(b.regions, [2]int{first, after})
	d.batching.Unlock()
	if leads {
		b.err = d.commit(b)
		close(b.done)
	}
	<-b.done
	return b.err
}

func (d *Disk) commit(b *batch) error {
	d.marking.Lock()
	defer d.marking.Unlock()
	d.batching.Lock()
	d.batch = nil
	d.batching.Unlock()
	var blocks []int
	for _, r := range b.regions {
		for i := r[0]; i < r[1]; i++ {
			if block := i / 64 / wordsPerBlock; !d.allMarked(i, i+1) && !slices.Contains(blocks, block) {
				blocks = append(blocks, block)
			}
			d.dirty.Set(i)
		}
	}
	slices.Sort(blocks)
	return d.saveBlocks(blocks)
}

func (d *Disk) allMarked(first, after int) bool {
	for i := first; i < after; i++ {
		if d.durable[i/64].Load()&(1<<(i%64)) == 0 {
			return false
		}
	}
	return true
}

// MarkAll returns when a set of regions is durably marked dirty.
func (d *Disk) MarkAll(m mirror.DirtyBitmap) error {
	d.marking.Lock()
	defer d.marking.Unlock()
	d.dirty.Add(m)
	d.dirty.Intersect(mirror.All(d.geometry.Regions()))
	return d.saveBlocks(d.changedBlocks())
}

// Clear clears dirty bits, also on the device. A later write to such a region waits for that, and sets its bit again.
func (d *Disk) Clear(m mirror.DirtyBitmap) {
	d.marking.Lock()
	defer d.marking.Unlock()
	d.dirty.Remove(m)
	blocks := d.changedBlocks()
	for i, w := range d.dirty {
		if was := d.durable[i].Load(); was&^w != 0 {
			d.durable[i].Store(was & w)
		}
	}
	_ = d.saveBlocks(blocks) // a bit that stays set only costs a comparison
}

// changedBlocks returns the blocks of the bitmap that differ from their durable version.
func (d *Disk) changedBlocks() (blocks []int) {
	for i, w := range d.dirty {
		if d.durable[i].Load() != w {
			blocks = append(blocks, i/wordsPerBlock)
		}
	}
	return slices.Compact(blocks)
}

// maxGap is how many unchanged blocks of the bitmap are written along, rather than issuing another write.
const maxGap = 16

// saveBlocks writes blocks of the bitmap, given in order. Distant ones are written in parallel.
func (d *Disk) saveBlocks(blocks []int) error {
	var writing sync.WaitGroup
	errs := make([]error, len(blocks))
	for first, last := 0, 0; first < len(blocks); first = last + 1 {
		for last = first; last+1 < len(blocks) && blocks[last+1] <= blocks[last]+maxGap; {
			last++
		}
		from, to, err := blocks[first]*wordsPerBlock, min((blocks[last]+1)*wordsPerBlock, len(d.dirty)), &errs[first]
		if save := func() { *err = d.saveBitmap(from, to) }; last+1 < len(blocks) {
			writing.Go(save)
		} else {
			save()
		}
	}
	writing.Wait()
	return errors.Join(errs...)
}

// saveBitmap durably writes words of the bitmap, from the start of a block to the end of a block or of the bitmap.
func (d *Disk) saveBitmap(first, after int) error {
	blocks := Aligned((after - first + wordsPerBlock - 1) / wordsPerBlock * mirror.BlockSize)
	for i, w := range d.dirty[first:after] {
		binary.LittleEndian.PutUint64(blocks[i*8:], w)
	}
	if err := d.header().store(blocks, bitmapAt+int64(first)*8); err != nil {
		return err
	}
	for i := first; i < after; i++ {
		d.durable[i].Store(d.dirty[i])
	}
	return nil
}
