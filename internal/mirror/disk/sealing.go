package disk

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"srr/internal/mirror"
	"srr/internal/mirror/drbd"
)

// A device with external metadata can be mounted, or restored without its header. The seal detects that. It has
// checksums of the superblocks, which a mount changes, and of recently written blocks, which a restore takes back.
//
// Invariant: a block is removed from the durable seal before it is written, and added only after it was flushed. So no
// crash breaks a seal.

const (
	// maxRecent is how many written blocks each renewal adds to the seal, and maxSamples how many blocks that has.
	maxRecent  = 8
	maxSamples = 24
	// maxFirst is how many versions of the first block the seal has.
	maxFirst = 16
)

// sealing maintains the seal of an open replica.
type sealing struct {
	renewing sync.Mutex
	writing  sync.RWMutex // each write holds it for reading

	mu      sync.Mutex // guards the following; held while the seal is written
	seal    seal
	unsaved bool           // a write of the seal has failed, and may have taken effect
	recent  []int64        // the first blocks of the last writes
	stable  map[int64]bool // the blocks of the running renewal that no write has touched
	quiet   bool           // no write has begun during the running renewal
}

// beginWrite takes a range out of the seal. The new data begin with the block first. Unless it fails, endWrite must
// follow the write.
func (x *external) beginWrite(off, length int64, first []byte) error {
	if x == nil {
		return nil
	}
	x.writing.RLock()
	err := x.unseal(off, length, first)
	if err != nil {
		x.writing.RUnlock()
	}
	return err
}

func (x *external) endWrite() {
	if x != nil {
		x.writing.RUnlock()
	}
}

func (x *external) unseal(off, length int64, first []byte) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	covers := func(s sample) bool { return s.At >= off && s.At < off+length }
	x.quiet = false
	for at := range x.stable {
		if covers(sample{At: at}) {
			delete(x.stable, at)
		}
	}
	if !slices.Contains(x.recent, off) {
		x.recent = append(x.recent[max(len(x.recent)+1-maxRecent, 0):], off)
	}
	next := x.seal
	if off == 0 {
		next.First = next.firstWith(sampleOf(first, 0).Sum)
	}
	unchanged := next.Writes == (writeCount{}) && slices.Equal(next.First, x.seal.First) && !slices.ContainsFunc(next.Samples, covers)
	if unchanged && !x.unsaved {
		return nil
	}
	next.Writes = writeCount{}
	next.Samples = slices.DeleteFunc(slices.Clone(next.Samples), covers)
	return x.saveSeal(next)
}

// firstWith returns First for a write that gives the first block a checksum.
func (s *seal) firstWith(sum uint64) []uint64 {
	sums := slices.Clone(s.First)
	if was, sealed := firstOf(s.Samples); sealed {
		sums = []uint64{was}
	}
	if !slices.Contains(sums, sum) {
		sums = append(sums, sum)
	}
	return sums[max(len(sums)-maxFirst, 0):]
}

// firstOf returns the checksum of the first block.
func firstOf(samples []sample) (sum uint64, found bool) {
	i := slices.IndexFunc(samples, func(s sample) bool { return s.At == 0 })
	if i < 0 {
		return 0, false
	}
	return samples[i].Sum, true
}

// rulesOutMount reports whether a seal that an observation does not refute would have shown a mount.
func (s *seal) rulesOutMount(o *observation) bool {
	_, sealed := firstOf(s.Samples)
	now, read := firstOf(o.samples)
	return sealed || read && slices.Contains(s.First, now)
}

// Sync is Flush that also checks and renews the seal of external metadata. If the device was changed outside SRR it
// fails, and Gone is true from then on.
func (d *Disk) Sync() error {
	x := d.external
	if x == nil {
		return d.Flush()
	}
	x.renewing.Lock()
	defer x.renewing.Unlock()
	blocks := x.beginRenewal()
	if err := d.Flush(); err != nil {
		return err
	}
	found := d.observe(blocks)
	x.mu.Lock()
	defer x.mu.Unlock()
	found.keep(x.stable, x.quiet)
	x.stable = nil
	if evidence := x.seal.refutedBy(found); evidence != "" {
		d.replaced.Store(true)
		broken := x.seal
		broken.Broken = evidence
		err := x.saveSeal(broken)
		x.seal.Broken = evidence // even if that has failed
		return errors.Join(fmt.Errorf("%s was changed outside SRR: %s", d.path, evidence), err)
	}
	return x.saveSeal(x.seal.renewed(found))
}

// beginRenewal waits for the writes in flight, and returns the blocks for the next seal.
func (x *external) beginRenewal() []int64 {
	x.writing.Lock()
	defer x.writing.Unlock()
	x.mu.Lock()
	defer x.mu.Unlock()
	var blocks []int64
	x.stable, x.quiet = map[int64]bool{}, true
	for _, at := range slices.Concat(superblocks(), x.seal.blocks(), x.recent) {
		if !x.stable[at] {
			blocks, x.stable[at] = append(blocks, at), true
		}
	}
	x.recent = nil
	return blocks
}

func (s *seal) blocks() (blocks []int64) {
	for _, one := range s.Samples {
		blocks = append(blocks, one.At)
	}
	return blocks
}

// observation is the present state of what a seal covers. A block that cannot be read proves nothing, and is left out.
type observation struct {
	samples    []sample
	writes     writeCount
	drbd       sample // zero: it is not there, or unreadable
	drbdDevice uint64
	drbdErased bool
}

func (d *Disk) observe(blocks []int64) *observation {
	o := &observation{}
	samples := make([]*sample, len(blocks))
	var reading sync.WaitGroup
	for i, at := range blocks {
		reading.Go(func() {
			block := Aligned(mirror.BlockSize)
			if _, err := d.ReadAt(block, at); err == nil && (!d.Exposes() || !IsZero(block)) {
				samples[i] = new(sampleOf(block, at))
			}
		})
	}
	reading.Wait()
	for _, s := range samples {
		if s != nil {
			o.samples = append(o.samples, *s)
		}
	}
	o.writes = countWrites(d.file)
	d.external.mu.Lock()
	at := d.external.seal.DRBD.At
	d.external.mu.Unlock()
	d.observeDRBD(o, at)
	return o
}

func (d *Disk) observeDRBD(o *observation, at int64) {
	if at < d.external.end.Load() { // there is none, or the disk has grown over its place
		o.drbdErased = at != 0
		return
	}
	block := Aligned(drbd.BlockSize)
	if _, err := d.read(block, at); err != nil {
		return
	}
	s, err := drbd.Parse(block)
	if err != nil {
		o.drbdErased = true
		return
	}
	o.drbd, o.drbdDevice = sampleOf(block, at), s.Device
}

// keep drops what SRR's own writes may have changed during the observation.
func (o *observation) keep(stable map[int64]bool, quiet bool) {
	o.samples = slices.DeleteFunc(o.samples, func(s sample) bool { return !stable[s.At] })
	if !quiet {
		o.writes = writeCount{}
	}
}

// refutedBy returns the evidence of a change outside SRR, or "". Erasing DRBD's superblock is none: growth requires it.
func (s *seal) refutedBy(o *observation) string {
	if s.Broken != "" {
		return s.Broken
	}
	if bothKnown := o.drbd != (sample{}) && s.DRBD.Sum != 0; bothKnown && o.drbd != s.DRBD {
		return "DRBD's metadata has changed, so DRBD was started on it"
	}
	for _, now := range o.samples {
		if slices.ContainsFunc(s.Samples, func(was sample) bool { return was.At == now.At && was != now }) {
			return fmt.Sprintf("the block at byte %d is not as SRR left it", now.At)
		}
	}
	if s.Writes.differs(o.writes) && !o.drbdErased {
		return "the kernel has counted writes of another program"
	}
	return ""
}

// renewed returns the seal for an observation whose samples begin with the superblocks, and end with the newest.
func (s seal) renewed(o *observation) seal {
	s.Samples, s.Writes, s.Broken = o.samples, o.writes, ""
	if _, sealed := firstOf(s.Samples); sealed {
		s.First = nil
	}
	if surplus, fixed := len(s.Samples)-maxSamples, len(superblocks()); surplus > 0 {
		s.Samples = slices.Delete(s.Samples, fixed, fixed+surplus)
	}
	s.DRBD = cmp.Or(o.drbd, s.DRBD)
	s.DRBDDevice = cmp.Or(o.drbdDevice, s.DRBDDevice)
	if o.drbdErased {
		s.DRBD, s.DRBDDevice = sample{}, 0
	}
	return s
}

// newSeal seals the device as it is, and forgets the previous seal. Nothing else uses the disk meanwhile.
func (d *Disk) newSeal() error {
	size, err := sizeOf(d.file)
	if err == nil {
		err = d.Flush()
	}
	if err != nil {
		return err
	}
	x := d.external
	x.seal.Identity = identify(d.file)
	x.seal.DRBD.At = cmp.Or(x.seal.DRBD.At, drbd.InternalAt(size))
	return x.saveSeal(x.seal.renewed(d.observe(superblocks())))
}

// checkSeal is part of Open. A device that was changed outside SRR is distrusted, and so gets a resync. That overwrites
// it, so one that may be another device is refused instead.
func (d *Disk) checkSeal() (err error) {
	x := d.external
	x.seal, err = loadSeal(x.metadata.file)
	if err != nil {
		return mirror.FaultForeign.Errorf("%s cannot be recognized by the metadata in %s: %w", d.path, x.metadata.path, err)
	}
	if is := identify(d.file); x.seal.Identity != "" && is != x.seal.Identity {
		return mirror.FaultForeign.Errorf("%s is not the device to which the metadata in %s belongs: it has %s, not %s",
			d.path, x.metadata.path, cmp.Or(is, "no identity"), x.seal.Identity)
	}
	found := d.observe(append(x.seal.blocks(), 0))
	evidence := x.seal.refutedBy(found)
	if evidence == "" && !x.seal.rulesOutMount(found) {
		return d.MarkAll(mirror.All(d.geometry.Regions()))
	}
	if evidence == "" {
		return nil
	}
	if x.seal.Identity == "" && (x.seal.DRBDDevice == 0 || found.drbdDevice != x.seal.DRBDDevice) {
		return mirror.FaultForeign.Errorf("%s was changed outside SRR, or is another device, which it has no serial number to rule out: %s", d.path, evidence)
	}
	if err := d.SaveHead(d.head.Distrust(evidence)); err != nil {
		return err
	}
	x.seal.doubtRetirement(found)
	return d.newSeal()
}
