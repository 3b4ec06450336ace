package mirror

import (
	"errors"
	"slices"
	"time"
)

// After a failover no other replica is up to date, so an unreadable block has no source for a Repair, and no resync can
// get past it. But the replicas that the failover outdated have every write acknowledged before it. Their version of a
// block is as valid as the primary's, until an application reads or writes that block on the primary.

// maxUsed limits the memory for the used blocks to a few MiB. Beyond it nothing is salvaged any more.
const maxUsed = 1 << 17

// donors are the replicas that this primary outdated when it started. The zero value has none.
type donors struct {
	replicas []Replica
	used     map[int64]uint64 // one bit for each block that an application has read or written, 64 per entry
}

func (d *donors) use(off, length int64) {
	if d.replicas == nil {
		return
	}
	if d.used == nil {
		d.used = map[int64]uint64{}
	}
	chunks(off, length, func(chunk int64, mask uint64) { d.used[chunk] |= mask })
	if len(d.used) > maxUsed {
		*d = donors{}
	}
}

// drop removes a donor that was restored from a snapshot. Its resync gives it a current generation.
func (d *donors) drop(node string) {
	d.replicas = slices.DeleteFunc(d.replicas, func(c Replica) bool { return c.Node == node })
}

// Read records that an application reads a range.
func (h *Primary) Read(now time.Duration, off, length int64) {
	h.budget.use(now)
	h.donors.use(off, length)
}

// Donors lists the nodes from which the block at an offset may be salvaged, during a Repair of it.
func (h *Primary) Donors(off int64) (nodes []string) {
	if b := off / BlockSize; h.ended != nil || h.donors.used[b/64]&(1<<(b%64)) != 0 {
		return nil
	}
	for _, was := range h.donors.replicas {
		if c := h.record.Of(was.Node); c != nil && c.ID == was.ID {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

var errSalvaged = errors.New("a block was salvaged from another replica, which this one has to get")

// Salvaged reports that the block at an offset was rewritten from a donor. Any other replica may have a different
// version of it.
func (h *Primary) Salvaged(now time.Duration, donor string, off int64) {
	h.clock(now)
	block := &pending{Op: Op{Off: off, Length: BlockSize}}
	h.mark(h.dirty, block)
	h.mark(h.written, block)
	for _, p := range h.peers {
		if p == h.local || p.node == donor {
			continue
		}
		p.backlog.add(off, BlockSize)
		if h.active()&p.bit() != 0 {
			h.evict(p, errSalvaged)
		}
	}
	all := h.donors.replicas
	if i := slices.IndexFunc(all, func(c Replica) bool { return c.Node == donor }); i > 0 {
		all[0], all[i] = all[i], all[0] // the next block does not wait for a node that is down
	}
	h.step()
}
