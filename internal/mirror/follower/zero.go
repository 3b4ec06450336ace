package follower

import (
	"cmp"
	"context"
	"slices"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/history"
	"srr/internal/mirror/server"
)

const (
	// zeroStepBytes and zeroStepExtents limit what is zeroed without releasing the store.
	zeroStepBytes   = 16 << 20
	zeroStepExtents = 1024
)

// zeroing is the progress through a batch of messages of the kind Zero.
type zeroing struct {
	batch []server.Message
	done  int          // messages
	data  mirror.Range // the rest of the next message's current run of data
}

// zero applies messages of the kind Zero, in steps, since they may cover gigabytes.
func (p *process) zero(ctx context.Context, conn *server.SourceConn, batch []server.Message) error {
	for z := (zeroing{batch: batch}); z.done < len(batch); {
		before := z
		err := p.writeWhenRoom(ctx, conn, func(st *store) error {
			z = before
			return p.zeroRanges(st, z.next(st.image.Disk))
		})
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		for i := before.done; i < z.done; i++ {
			conn.Written(&batch[i])
		}
		_ = conn.Flush() // Receive reports a failed connection
	}
	return nil
}

// next returns the ranges of the next step. It skips holes.
func (z *zeroing) next(d *disk.Disk) (ranges []mirror.Range) {
	for bytes := int64(0); z.done < len(z.batch) && bytes < zeroStepBytes && len(ranges) < zeroStepExtents; {
		if m := &z.batch[z.done]; z.data.Length == 0 {
			z.data = d.NextData(max(z.data.Off, m.Off), m.Off+m.Length)
		}
		length := min(z.data.Length, mirror.MaxPiece)
		if length == 0 {
			z.done++
			z.data = mirror.Range{}
			continue
		}
		ranges = append(ranges, mirror.Range{Off: z.data.Off, Length: length})
		z.data.Off += length
		z.data.Length -= length
		bytes += length
	}
	return ranges
}

// zeroData is what a zeroing writes.
var zeroData [mirror.MaxPiece]byte

// zeroRanges writes zeros to those ranges that have anything else.
func (p *process) zeroRanges(st *store, ranges []mirror.Range) error {
	mayDiscard := len(st.Points()) == 0 && st.image.Frees() // No point needs the old content.
	var writes []history.Extent
	for some := range slices.Chunk(ranges, queueDepth) {
		if !mayDiscard {
			some = p.withData(st, some)
		}
		for _, r := range some {
			writes = append(writes, history.Extent{Off: r.Off, Data: zeroData[:r.Length]})
		}
	}
	return st.Write(writes)
}

// withData returns those of at most queueDepth ranges that do not read as zeros.
func (p *process) withData(st *store, ranges []mirror.Range) (found []mirror.Range) {
	extents := make([]history.Extent, len(ranges))
	for i, r := range ranges {
		extents[i] = history.Extent{Off: r.Off, Data: p.compareBuffer(i)[:r.Length]}
		p.count(0, r.Length)
	}
	for i, failed := range st.image.Read(extents) {
		if failed != nil || hasData(extents[i].Data) {
			found = append(found, ranges[i])
		}
	}
	return found
}

func hasData(data []byte) bool {
	for block := range slices.Chunk(data, mirror.BlockSize) {
		if !disk.IsZero(block) {
			return true
		}
	}
	return false
}
