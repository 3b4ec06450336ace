package server

import (
	"errors"
	"fmt"
	"time"

	"srr/internal/mirror"
)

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
		_, why = f.local.do(f.first, &mirror.Op{Kind: mirror.Resync, Off: op.Off, Length: op.Length, Durable: true}, data)
		if why == nil {
			what := "an unreadable range"
			if op.Mismatch {
				what = "a range that differed from the other replicas"
			}
			f.log.Warn(what+" was rewritten from another replica; check the device",
				"device", f.local.disk.Path(), "sector", f.local.disk.Offset(op.Off)/512, "bytes", op.Length, "from", node)
			return nil
		}
		break
	}
	if errors.Is(why, errStaleConnection) || op.Mismatch {
		return why
	}
	for off := op.Off; off < op.Off+op.Length; off += mirror.BlockSize {
		if _, err := f.local.disk.ReadAt(data[:mirror.BlockSize], off); err != nil && !f.salvage(data[:mirror.BlockSize], off) {
			err = fmt.Errorf("sector %d of %s (block %d of the disk) is unreadable: %w; %w", f.local.disk.Offset(off)/512, f.local.disk.Path(), off/mirror.BlockSize, err, why)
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
				"device", f.local.disk.Path(), "sector", f.local.disk.Offset(off)/512, "from", node)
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
