package mirror

import (
	"iter"
	"math/bits"
	"slices"
)

const (
	// ChunkSize is the range whose blocks fit into one mask.
	ChunkSize = 64 * BlockSize
	// pageChunks is the number of chunks in a page, which so covers 1 GiB.
	pageChunks = 4096
	// maxListed is the most chunks that a page lists. Beyond that, it has a mask for each.
	maxListed = pageChunks / 4
)

// BlockSet is an exact set of blocks. It takes at most one bit for each block of the disk, which is 32 MiB for each TiB, and
// much less while it has few. The zero value is empty. A copy must not be used beside the original.
type BlockSet struct {
	pages  []page
	blocks int64
}

// page has the blocks of pageChunks chunks. One without blocks is the zero value.
type page struct {
	masks    []uint64 // of the listed chunks, or of all; some may be 0
	listed   []uint16 // in ascending order; nil if masks has all chunks
	blocks   int32
	isShared bool // another set may have the same slices
}

func (p *page) isDense() bool { return len(p.masks) == pageChunks }

// find returns the position that a chunk has in masks, or would have.
func (p *page) find(chunk int) (at int, found bool) {
	if p.isDense() {
		return chunk, true
	}
	return slices.BinarySearch(p.listed, uint16(chunk))
}

func (p *page) chunkAt(at int) int {
	if p.isDense() {
		return at
	}
	return int(p.listed[at])
}

// slot returns the mask of a chunk for a change.
func (p *page) slot(chunk int) *uint64 {
	if p.isShared {
		*p = page{masks: slices.Clone(p.masks), listed: slices.Clone(p.listed), blocks: p.blocks}
	}
	at, found := p.find(chunk)
	switch {
	case found:
	case len(p.listed) < maxListed:
		p.listed = slices.Insert(p.listed, at, uint16(chunk))
		p.masks = slices.Insert(p.masks, at, 0)
	default:
		all := make([]uint64, pageChunks)
		for i, listed := range p.listed {
			all[listed] = p.masks[i]
		}
		*p = page{masks: all, blocks: p.blocks}
		at = chunk
	}
	return &p.masks[at]
}

// mask returns the blocks that the set has of a chunk.
func (s *BlockSet) mask(chunk int64) uint64 {
	if chunk/pageChunks >= int64(len(s.pages)) {
		return 0
	}
	p := &s.pages[chunk/pageChunks]
	if at, found := p.find(int(chunk % pageChunks)); found {
		return p.masks[at]
	}
	return 0
}

func (s *BlockSet) page(i int) *page {
	if i >= len(s.pages) {
		s.pages = append(s.pages, make([]page, i+1-len(s.pages))...)
	}
	return &s.pages[i]
}

// toggle adds those of some blocks of a chunk that the set lacks, and removes the others.
func (s *BlockSet) toggle(chunk int64, mask uint64) {
	if mask == 0 {
		return
	}
	p := s.page(int(chunk / pageChunks))
	slot := p.slot(int(chunk % pageChunks))
	added := bits.OnesCount64(*slot^mask) - bits.OnesCount64(*slot)
	*slot ^= mask
	s.blocks += int64(added)
	p.blocks += int32(added)
	if p.blocks == 0 {
		*p = page{}
	}
}

// AddChunk adds some blocks of a chunk.
func (s *BlockSet) AddChunk(chunk int64, mask uint64) { s.toggle(chunk, mask&^s.mask(chunk)) }

// Add adds the blocks of a range.
func (s *BlockSet) Add(off, length int64) { chunks(off, length, s.AddChunk) }

func (s *BlockSet) remove(off, length int64) {
	if s.blocks > 0 {
		chunks(off, length, func(chunk int64, mask uint64) { s.toggle(chunk, mask&s.mask(chunk)) })
	}
}

func (s *BlockSet) has(off int64) bool {
	return s.mask(off/ChunkSize)&(1<<(off%ChunkSize/BlockSize)) != 0
}

// addAll adds the blocks of another set. Applications wait meanwhile, so it shares pages where it can, instead of copying them.
func (s *BlockSet) addAll(other *BlockSet) {
	for i := range other.pages {
		from, to := &other.pages[i], s.page(i)
		s.blocks -= int64(to.blocks)
		if to.blocks == 0 {
			from.isShared = from.blocks > 0
			*to = *from
		} else {
			to.addAll(from)
		}
		s.blocks += int64(to.blocks)
	}
}

func (p *page) addAll(from *page) {
	for at, mask := range from.masks {
		if mask != 0 {
			slot := p.slot(from.chunkAt(at))
			p.blocks += int32(bits.OnesCount64(mask &^ *slot))
			*slot |= mask
		}
	}
}

// Bytes returns the total size of the blocks.
func (s *BlockSet) Bytes() int64 { return s.blocks * BlockSize }

// Chunks yields each chunk with blocks from first on, in ascending order, with its mask.
func (s *BlockSet) Chunks(first int64) iter.Seq2[int64, uint64] {
	return func(yield func(int64, uint64) bool) {
		for i := first / pageChunks; i < int64(len(s.pages)); i++ {
			p := &s.pages[i]
			for at, _ := p.find(int(max(first-i*pageChunks, 0))); at < len(p.masks); at++ {
				if p.masks[at] != 0 && !yield(i*pageChunks+int64(p.chunkAt(at)), p.masks[at]) {
					return
				}
			}
		}
	}
}

// nextRun returns the first run of blocks from an offset on, within one chunk. Of each chunk, only the blocks in the mask
// that among returns count.
func (s *BlockSet) nextRun(off int64, among func(chunk int64) uint64) (run Range, found bool) {
	for chunk, mask := range s.Chunks(off / ChunkSize) {
		mask &= among(chunk)
		if chunk == off/ChunkSize {
			mask &^= 1<<(off%ChunkSize/BlockSize) - 1
		}
		if mask != 0 {
			return runsIn(chunk, mask)[0], true
		}
	}
	return Range{}, false
}

// chunks calls each with every chunk of a range and the mask of the range's blocks in that chunk.
func chunks(off, length int64, each func(chunk int64, mask uint64)) {
	for end := off + length; off < end; {
		n := min(end-off, ChunkSize-off%ChunkSize)
		each(off/ChunkSize, (1<<(n/BlockSize)-1)<<(off%ChunkSize/BlockSize))
		off += n
	}
}

// runsIn returns the ranges of some blocks of a chunk.
func runsIn(chunk int64, mask uint64) (runs []Range) {
	for mask != 0 {
		first := bits.TrailingZeros64(mask)
		n := bits.TrailingZeros64(^(mask >> first))
		runs = append(runs, Range{chunk*ChunkSize + int64(first)*BlockSize, int64(n) * BlockSize})
		mask &^= (1<<n - 1) << first
	}
	return runs
}
