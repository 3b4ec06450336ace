package restore

import (
	"iter"
	"slices"

	"srr/internal/mirror"
	"srr/internal/mirror/history"
)

// difference is a run of blocks that the replica has with other content.
type difference struct {
	history.Extent              // with the follower's data
	sums           []mirror.Sum // of the replica's; nil: they are unreadable
}

// compare calls handle with each batch of differences below size. It examines the regions in which the image may differ from
// the replica, and some more.
func (j *Job) compare(more mirror.DirtyBitmap, size int64, read func([]byte, int64) error, handle func([]difference) error) error {
	g := j.Offer.Shape.Geometry
	regions, err := j.History.RegionsChangedSince(j.Offer.Since, g)
	if err != nil {
		return err
	}
	regions.Add(j.Offer.Changed)
	regions.Add(more)
	j.progress.ComparedBytes = 0
	j.progress.TotalBytes = min(g.Bytes(regions), size)
	j.Report(j.progress)
	buffer := make([]byte, min(size, MaxBatch))
	for ranges := range batches(g, regions, size) {
		theirs, err := j.Target.Sums(ranges)
		if err != nil {
			return err
		}
		var differing []difference
		free := buffer
		for i, r := range ranges {
			own := history.Extent{Off: r.Off, Data: free[:r.Length]}
			free = free[r.Length:]
			if err := read(own.Data, own.Off); err != nil {
				return err
			}
			sums, err := j.Checksums(own.Data)
			if err != nil {
				return err
			}
			differing = append(differing, differences(own, sums, theirs[i])...)
			j.progress.ComparedBytes += r.Length
		}
		if err := handle(differing); err != nil {
			return err
		}
		j.Report(j.progress)
	}
	return nil
}

// batches yields the parts of some regions that lie below size, within the limits of a Target.
func batches(g mirror.Geometry, regions mirror.DirtyBitmap, size int64) iter.Seq[[]mirror.Range] {
	return func(yield func([]mirror.Range) bool) {
		var batch []mirror.Range
		for i := regions.Next(0); i >= 0; i = regions.Next(i + 1) {
			end := min(g.Range(i).End(), size)
			for off := g.Range(i).Off; off < end; off += mirror.MaxPiece {
				batch = append(batch, mirror.Range{Off: off, Length: min(mirror.MaxPiece, end-off)})
				if len(batch) < MaxBatch/mirror.MaxPiece {
					continue
				}
				if !yield(batch) {
					return
				}
				batch = nil
			}
		}
		if batch != nil {
			yield(batch)
		}
	}
}

// differences returns the runs of an extent whose checksums differ.
func differences(e history.Extent, own, theirs []mirror.Sum) (runs []difference) {
	if len(theirs) != len(own) {
		return []difference{{Extent: e}}
	}
	differs := func(i int) bool { return own[i] != theirs[i] }
	for run, i := range mirror.RunsOf(mirror.Range{Off: e.Off, Length: int64(len(e.Data))}, differs) {
		if differs(i) {
			part := history.Extent{Off: run.Off, Data: e.Data[run.Off-e.Off:][:run.Length]}
			runs = append(runs, difference{Extent: part, sums: theirs[i:][:run.Length/mirror.BlockSize]})
		}
	}
	return runs
}

// findInHistory fills a difference with the replica's data if the offered point has those, as it does wherever only the follower has
// written. That spares their transfer.
func (j *Job) findInHistory(d difference) bool {
	if j.History.ReadAt(j.Offer.Since, d.Data, d.Off) != nil {
		return false
	}
	sums, err := j.Checksums(d.Data)
	return err == nil && slices.Equal(sums, d.sums)
}
