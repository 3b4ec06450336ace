package history

import (
	"errors"
	"hash/crc32"
)

// An index file has the headers of an undo file's first records, so that loading the index need not read all over the undo
// file. It is only a cache: the undo file is scanned for whatever it lacks, and instead of one that is damaged.

// indexStep is how much of an undo file one step scans.
const indexStep = 32 << 20

// IndexFile describes the valid part of an index file.
type IndexFile struct {
	Length int64  `json:"length"`
	Sum    uint32 `json:"crc"`
	Covers int64  `json:"covers"` // bytes of the undo file
}

func (p *Point) indexFile() string { return p.ID + ".index" }

// loadIndexFile returns the index of the first p.Index.Covers bytes of an undo file. It resets that if the file is useless.
func (h *History) loadIndexFile(p *Point) *index {
	if isPlausible := p.Index.Length > 0 && p.Index.Length <= p.Length; isPlausible {
		headers := make([]byte, p.Index.Length)
		isValid := h.files.ReadAt(p.indexFile(), headers, 0) == nil && checksum(headers) == p.Index.Sum
		x := newIndex()
		next := func(header []byte, _ int64) error {
			if len(headers) < headerLength {
				return ErrDamaged
			}
			headers = headers[copy(header, headers):]
			return nil
		}
		if isValid && x.scan(next, p.Index.Covers) == nil {
			return x
		}
	}
	p.Index = IndexFile{}
	return newIndex()
}

// extendIndexFile takes one step toward an index file for all of an undo file, and reports whether it has made progress.
func (h *History) extendIndexFile(p *Point) (bool, error) {
	if p.Index.Covers >= p.Length || p.Damaged || p.isUnscannable {
		return false, nil
	}
	var headers []byte
	x := newIndex()
	x.end = p.Index.Covers
	read := func(header []byte, at int64) error {
		err := h.readFile(p, header, at)
		headers = append(headers, header...)
		return err
	}
	p.isUnscannable = x.scan(read, min(x.end+indexStep, p.Length)) != nil
	if p.isUnscannable { // Whoever needs the point gets the error.
		return false, nil
	}
	if err := h.files.WriteAt(p.indexFile(), headers, p.Index.Length); err != nil {
		return false, err
	}
	p.Index.Length += int64(len(headers))
	p.Index.Sum = crc32.Update(p.Index.Sum, castagnoli, headers)
	p.Index.Covers = x.end
	return true, h.catalog.store(h.files)
}

// extendIndexFiles takes one step for the first undo file that needs it. That of the last point needs none.
func (h *History) extendIndexFiles() (more bool, err error) {
	for i := 0; i < len(h.catalog.Points)-1 && !more && err == nil; i++ {
		more, err = h.extendIndexFile(h.catalog.Points[i])
	}
	if errors.Is(err, ErrFull) {
		return false, nil
	}
	return more, err
}
