package disk

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strconv"

	"srr/internal/mirror"
)

// A head is one block: the magic with the digit of its format, a sequence number, the length of its JSON,
// a checksum, and the JSON. Of the two on a device, the valid one with the higher number counts.
const (
	headMagic = "SRRMIRR"
	headText  = 24
	// externalDigit takes the place of the format in external metadata, so that versions without that refuse it.
	externalDigit = 3
)

// ErrNoReplica reports a device without a replica.
var ErrNoReplica = errors.New("there is none")

// Head returns the replica's header. It does not wait for the device.
func (d *Disk) Head() mirror.Head {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.head
}

// SaveHead returns when the head is durable. It goes to both blocks, one after the other: the loss of either
// must not look like a restored snapshot, and an earlier version would continue from one of its own format.
func (d *Disk) SaveHead(h mirror.Head) error {
	d.saving.Lock()
	defer d.saving.Unlock()
	for range 2 {
		if err := d.writeHead(h); err != nil {
			return err
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.head = h
	return nil
}

// CheckHead returns an error if the device no longer has the header that was last written, as after a LUN was emptied or
// restored under the same name. Gone is true from then on. A header that cannot be read proves nothing.
func (d *Disk) CheckHead() error {
	d.saving.Lock()
	defer d.saving.Unlock()
	b := Aligned(2 * mirror.BlockSize)
	if _, err := d.header().file.ReadAt(b, 0); err != nil {
		return nil
	}
	for block := range slices.Chunk(b, mirror.BlockSize) {
		// One of the blocks may be damaged, or hold a write that has reported an error.
		h, number, err := decodeHead(block)
		if err == nil && h.Mirror == d.head.Mirror && number+1 >= d.number && number <= d.number+1 {
			return nil
		}
	}
	d.replaced.Store(true)
	return fmt.Errorf("the content of %s was replaced while it was open", d.header().path)
}

func (d *Disk) writeHead(h mirror.Head) error {
	next := d.number + 1
	b, err := encodeHead(h, next)
	if err != nil {
		return err
	}
	if err := d.header().store(b, int64(next%2)*mirror.BlockSize); err != nil {
		return err // a retry goes to the same block, not over the only intact head
	}
	d.number = next
	return nil
}

// loadHead reports whether the head must be rewritten before any data are: either the other block still has the
// previous format or geometry, or this one has fields of a later version, whose structures this version does not
// maintain.
func (d *Disk) loadHead(device io.ReaderAt) (rewrite bool, err error) {
	b := Aligned(2 * mirror.BlockSize)
	if err := readBlocks(device, b, 0, 0); err != nil {
		d.unreadable = fmt.Errorf("read the header: %w", err)
	}
	var newest []byte
	formats, geometries := map[int]bool{}, map[mirror.Geometry]bool{}
	for i := range 2 {
		block := b[i*mirror.BlockSize:][:mirror.BlockSize]
		h, n, err := decodeHead(block)
		if errors.Is(err, ErrNoReplica) {
			continue
		} else if err != nil {
			return false, err
		}
		formats[h.Format], geometries[h.Geometry] = true, true
		if n >= d.number {
			d.head, d.number, newest = h, n, block
		}
	}
	if d.head.Mirror == "" {
		return false, cmp.Or(d.unreadable, ErrNoReplica)
	}
	if d.unreadable != nil { // the lost head may have recorded a failed flush
		d.head.Boot = ""
	}
	again, err := encodeHead(d.head, d.number)
	return len(geometries) > 1 || d.head.Format != 0 && (len(formats) > 1 || !bytes.Equal(again, newest)), err
}

func encodeHead(h mirror.Head, number uint64) ([]byte, error) {
	return frame(headMagic+strconv.Itoa(digit(&h)), number, h)
}

func digit(h *mirror.Head) int {
	if h.External() {
		return externalDigit
	}
	return max(h.Format, 1)
}

// frame returns a block with a magic of 8 bytes, a sequence number, and a value as JSON.
func frame(magic string, number uint64, value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil || len(text) > mirror.BlockSize-headText {
		return nil, errors.Join(errors.New("the header does not fit into a block"), err)
	}
	b := Aligned(mirror.BlockSize)
	copy(b, magic)
	binary.LittleEndian.PutUint64(b[8:], number)
	binary.LittleEndian.PutUint32(b[16:], uint32(len(text)))
	copy(b[headText:], text)
	binary.LittleEndian.PutUint32(b[20:], checksum(b))
	return b, nil
}

// unframe returns the JSON and the number of an intact block.
func unframe(b []byte) (text []byte, number uint64, valid bool) {
	length := binary.LittleEndian.Uint32(b[16:])
	if length > uint32(len(b)-headText) || binary.LittleEndian.Uint32(b[20:]) != checksum(b) {
		return nil, 0, false
	}
	return b[headText:][:length], binary.LittleEndian.Uint64(b[8:]), true
}

// checksum returns the CRC of a head, excluding the checksum field.
func checksum(b []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(b[:20]), crc32.IEEETable, b[headText:])
}

// decodeHead returns ErrNoReplica for a block that is no head, or a damaged one.
func decodeHead(b []byte) (h mirror.Head, number uint64, err error) {
	text, number, valid := unframe(b)
	if !valid || !bytes.HasPrefix(b, []byte(headMagic)) {
		return h, 0, ErrNoReplica
	}
	format := int(b[len(headMagic)]) - '0'
	if format > externalDigit {
		return h, 0, fmt.Errorf("it has format %d, and this version supports up to %d: upgrade SRR on this node", format, externalDigit)
	}
	if json.Unmarshal(text, &h) != nil || digit(&h) != format || h.Pad < 0 || h.Pad >= mirror.BlockSize || h.Size <= 0 || h.Region <= 0 || h.Regions() > maxRegions {
		return h, 0, ErrNoReplica
	}
	return h, number, nil
}
