package server

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/history"
	"srr/internal/mirror/restore"
)

// RestoreConn implements restore.Target.
type RestoreConn struct {
	source *SourceConn
	Offer  restore.Offer
}

// AcceptRestore continues a connection whose hello had Restore.
func (c *SourceConn) AcceptRestore() (_ *RestoreConn, err error) {
	if c.Restore == nil || !c.Source.IsComplete() {
		return nil, errors.New(c.Node + " is of a version without restores: upgrade SRR there")
	}
	r := &RestoreConn{source: c, Offer: c.Restore.Offer}
	r.Offer.Shape = c.Shape // which greet has checked
	r.Offer.Changed, err = decodeBitmap(c.Restore.Bitmap, c.Shape.Regions())
	if err != nil {
		return nil, err
	}
	r.Offer.Changed.Intersect(mirror.All(c.Shape.Regions()))
	c.conn.SetUserTimeout(sourceTimeout)
	return r, nil
}

// patientReader fails when the source is silent, however slow the link is.
type patientReader struct{ *SourceConn }

func (r patientReader) Read(p []byte) (int, error) {
	_ = r.conn.SetReadDeadline(time.Now().Add(restoreSilence)) // a closed connection fails the read
	return r.conn.Read(p)
}

func (r *RestoreConn) call(c restoreCall, data []history.Extent) (result restoreResult, err error) {
	w := bufio.NewWriterSize(r.source.conn, recordSize)
	_ = writeGreeting(w, c) // the writer keeps its first error
	for _, e := range data {
		_, _ = w.Write(e.Data)
	}
	if err = w.Flush(); err == nil {
		err = readGreeting(patientReader{r.source}, &result)
	}
	switch {
	case err != nil:
		return result, r.ended(err)
	case result.Error != "":
		return result, errors.New(r.source.Node + ": " + printableUpTo(result.Error, 2*maxErrorText))
	}
	return result, nil
}

func (r *RestoreConn) ended(err error) error {
	return fmt.Errorf("the connection to %s has ended: %v", r.source.Node, err)
}

// Checksums computes what Sums returns for the same data.
func (r *RestoreConn) Checksums(data []byte) ([]mirror.Sum, error) {
	return checksums(r.source.Restore.Key, data)
}

// Sums implements restore.Target.
func (r *RestoreConn) Sums(ranges []mirror.Range) ([][]mirror.Sum, error) {
	result, err := r.call(restoreCall{Verb: restoreSums, Ranges: ranges}, nil)
	if err != nil {
		return nil, err
	}
	const sumLength = len(mirror.Sum{})
	isTorn := func(b []byte) bool { return len(b)%sumLength != 0 }
	if len(result.Sums) != len(ranges) || slices.ContainsFunc(result.Sums, isTorn) {
		return nil, errors.New(r.source.Node + " has sent malformed checksums")
	}
	sums := make([][]mirror.Sum, len(ranges))
	for i, packed := range result.Sums {
		for sum := range slices.Chunk(packed, sumLength) {
			sums[i] = append(sums[i], mirror.Sum(sum))
		}
	}
	return sums, nil
}

func rangesOf(extents []history.Extent) (ranges []mirror.Range) {
	for _, e := range extents {
		ranges = append(ranges, mirror.Range{Off: e.Off, Length: int64(len(e.Data))})
	}
	return ranges
}

// Read implements restore.Target.
func (r *RestoreConn) Read(extents []history.Extent) error {
	if len(extents) == 0 {
		return nil
	}
	if _, err := r.call(restoreCall{Verb: restoreRead, Ranges: rangesOf(extents)}, nil); err != nil {
		return err
	}
	for _, e := range extents {
		if _, err := io.ReadFull(patientReader{r.source}, e.Data); err != nil {
			return r.ended(err)
		}
	}
	return nil
}

// Begin implements restore.Target.
func (r *RestoreConn) Begin() error {
	_, err := r.call(restoreCall{Verb: restoreBegin}, nil)
	return err
}

// Write implements restore.Target.
func (r *RestoreConn) Write(extents []history.Extent) error {
	if len(extents) == 0 {
		return nil
	}
	_, err := r.call(restoreCall{Verb: restoreWrite, Ranges: rangesOf(extents)}, extents)
	return err
}

// Complete implements restore.Target.
func (r *RestoreConn) Complete(point mirror.Point, size int64) error {
	_, err := r.call(restoreCall{Verb: restoreComplete, Point: point, Size: size}, nil)
	return err
}
