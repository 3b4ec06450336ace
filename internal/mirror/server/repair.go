package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/transport"
)

// fetch asks a replica for a range that the primary cannot read. It comes instead of a hello, on a
// connection of its own.
type fetch struct {
	Mirror, ID  string
	Epoch       uint64 // of the primary
	Generation  uint64 // that the replica has reached
	Off, Length int64
	Donor       bool // the primary has outdated the replica, and may not have connected to it yet
}

// refusedFetch is an error that the other node has reported.
type refusedFetch struct{ error }

// fetchTime is the timeout of a fetch from one replica, besides the tolerance.
const fetchTime = 2 * time.Second

// repair rewrites a range of the local replica from another one. No other op writes to the range meanwhile.
func (f *Volume) repair(op *mirror.Op) error {
	data := buffers.get(int(op.Length))
	defer buffers.put(data)
	why := errors.New("no other replica has its current data")
	for _, node := range op.Sources {
		if err := f.fetch(node, data, op.Off, false); err != nil {
			why = fmt.Errorf("fetch it from %s: %w", node, err)
			continue
		}
		if _, why = f.local.do(f.first, &mirror.Op{Kind: mirror.Resync, Off: op.Off, Length: op.Length, Durable: true}, data); why == nil {
			what := "an unreadable range"
			if op.Mismatch {
				what = "a range that differed from the other replicas"
			}
			f.log.Warn(what+" was rewritten from another replica; check the device",
				"device", f.local.disk.Path(), "sector", disk.Offset(op.Off)/512, "bytes", op.Length, "from", node)
			return nil
		}
		break
	}
	if errors.Is(why, errStaleConnection) || op.Mismatch {
		return why
	}
	for off := op.Off; off < op.Off+op.Length; off += mirror.BlockSize {
		if _, err := f.local.disk.ReadAt(data[:mirror.BlockSize], off); err != nil && !f.salvage(data[:mirror.BlockSize], off) {
			err = fmt.Errorf("sector %d of %s (block %d of the disk) is unreadable: %w; %w", disk.Offset(off)/512, f.local.disk.Path(), off/mirror.BlockSize, err, why)
			f.log.Error("an unreadable block cannot be repaired", "err", err)
			return err
		}
	}
	return nil // the error was transient, or the blocks were salvaged
}

// salvage rewrites an unreadable block from a replica that the failover has outdated, and reports whether it has.
func (f *Volume) salvage(block []byte, off int64) bool {
	for _, node := range f.donors(off) {
		if f.fetch(node, block, off, true) != nil {
			continue
		}
		if !f.beginSalvage(off) {
			return false
		}
		_, err := f.local.do(f.first, &mirror.Op{Kind: mirror.Resync, Off: off, Length: mirror.BlockSize, Durable: true}, block)
		// A write that fails may have taken effect all the same.
		f.with(func(h *mirror.Primary, now time.Duration) {
			f.salvaging--
			h.Salvaged(now, node, off)
		})
		if err == nil {
			f.log.Warn("an unreadable block was rewritten from a replica that the failover had outdated; check the device",
				"device", f.local.disk.Path(), "sector", disk.Offset(off)/512, "from", node)
		}
		return err == nil
	}
	return false
}

// beginSalvage fails if a read of the block has succeeded meanwhile, as it may on a marginal sector.
// Otherwise no application can read the block's present version any more.
func (f *Volume) beginSalvage(off int64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.primary.Donors(off) == nil {
		return false
	}
	f.salvaging++
	f.salvages++
	return true
}

func (f *Volume) donors(off int64) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.primary.Donors(off)
}

// fetch reads from the replica of another node.
func (f *Volume) fetch(node string, p []byte, off int64, donor bool) error {
	return f.fetchWithin(fetchTime+f.settings().Tolerance, node, p, off, donor)
}

func (f *Volume) fetchWithin(timeout time.Duration, node string, p []byte, off int64, donor bool) error {
	r := f.record()
	c := r.Of(node)
	if c == nil {
		return errors.New("its replica was removed")
	}
	ctx, cancel := context.WithTimeout(f.ctx, timeout)
	defer cancel()
	conn, err := transport.Dial(ctx, f.address(node), transport.NodeTLS(f.identity, node), Protocol)
	if err != nil {
		return err
	}
	defer conn.Close()
	var got reply
	if err = writeGreeting(conn, greeting{Fetch: &fetch{r.Mirror, c.ID, f.epoch(), c.Generation, off, int64(len(p)), donor}}); err == nil {
		err = readGreeting(conn, &got)
	}
	switch {
	case err != nil:
		return err
	case got.Error != "":
		return refusedFetch{errors.New(got.Error)}
	case len(got.Data) != len(p):
		return fmt.Errorf("it sent %d bytes of %d", len(got.Data), len(p))
	}
	copy(p, got.Data)
	return nil
}

// fetch serves a fetch of the primary.
func (s *Listener) fetch(node string, q *fetch) reply {
	c, err := s.find(q.Mirror, node)
	if err != nil {
		return reply{Error: err.Error()}
	}
	data, err := c.read(q)
	if err != nil {
		return reply{Error: err.Error()}
	}
	return reply{Data: data}
}

// read returns data only if the replica still has the identity and the state that the primary expects.
func (c *Replica) read(q *fetch) ([]byte, error) {
	if q.Length <= 0 || q.Length > maxData || q.Off < 0 || q.Off > c.disk.Head().Size-q.Length || (q.Off|q.Length)%mirror.BlockSize != 0 {
		return nil, fmt.Errorf("a read of %d bytes at %d", q.Length, q.Off)
	}
	defer c.stalled.watch()()
	data := disk.Aligned(int(q.Length))
	if _, err := c.disk.ReadAt(data, q.Off); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gate.Head().ID != q.ID || !c.gate.Supplies(q.Epoch, q.Generation, q.Donor) {
		return nil, errors.New("the replica is not up to date")
	}
	return data, nil
}
