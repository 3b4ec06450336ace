package leases

import (
	"errors"

	"srr/internal/mirror"
	points "srr/internal/mirror/history"
	"srr/internal/mirror/history/historytest"
	"srr/internal/mirror/restore"
)

// restoreTarget is the source's side of one attempt: the real Receiver and Gate, over a simulated device and simulated voters.
type restoreTarget struct {
	restore.Receiver
	storage *storage
	gate    *mirror.Gate
	record  *mirror.Record
	steps   int // until the crash; 0: none is planned

	hasBegun, isComplete bool // at the voters
}

func (r *restoration) connect(steps int) *restoreTarget {
	w, s := r.world, r.target
	w.serial++
	t := &restoreTarget{storage: s, gate: mirror.NewGate(s.head, "restore"), record: r.record, steps: steps}
	hello := mirror.Hello{Mirror: s.head.Mirror, ID: s.head.ID, Epoch: r.epoch, Number: uint64(w.serial)}
	if err := t.gate.Open(hello); err != nil {
		w.fail("restore", "%v", err)
	}
	t.Receiver = restore.Receiver{Replica: t, Voters: restoreVoters{t}, Attempt: mirror.Restore{Node: s.host.name, Attempt: hello.Number}, Key: r.key}
	t.Record, _ = mirror.Parse(r.record.String()) // a deep copy
	return t
}

var errSourceCrashed = errors.New("the source has crashed")

// step makes one atomic change. That of the step which crashes may take effect.
func (t *restoreTarget) step(change func() error) error {
	t.steps--
	if t.steps != 0 {
		return change()
	}
	if t.storage.host.world.random.IntN(2) == 0 {
		_ = change() // nobody learns the result
	}
	return errSourceCrashed
}

func (t *restoreTarget) Head() mirror.Head { return t.storage.head }

func (t *restoreTarget) Bitmap() mirror.DirtyBitmap { return t.storage.marks.Clone() }

func (t *restoreTarget) Do(op mirror.Op, data []byte) error {
	s := t.storage
	return t.step(func() error {
		if op.Kind == mirror.Resync {
			s.marks.SetRange(s.head.Touched(op.Off, op.Length))
			s.writes++
			for i, id := range historytest.Numbers(data) {
				s.cache[int(op.Off/mirror.BlockSize)+i] = block{id, s.writes}
			}
			return nil
		}
		s.settle(s.cache)
		if op.Kind != mirror.Flush {
			t.gate.Advance(&op)
			s.head = t.gate.Head()
		}
		return nil
	})
}

func (t *restoreTarget) Sums(ranges []mirror.Range) (sums [][]mirror.Sum, err error) {
	err = t.step(func() error {
		for _, r := range ranges {
			of, _ := t.storage.checksums(blocksOf(&mirror.Op{Off: r.Off, Length: r.Length})) // none: unreadable
			sums = append(sums, of)
		}
		return nil
	})
	return sums, err
}

func (t *restoreTarget) Read(extents []points.Extent) error {
	return t.step(func() error {
		for _, e := range extents {
			copy(e.Data, historytest.Blocks(t.storage.has(blocksOf(&mirror.Op{Off: e.Off, Length: int64(len(e.Data))}))...))
		}
		return nil
	})
}

func (t *restoreTarget) Write(extents []points.Extent) error {
	for _, e := range extents {
		if err := t.Receiver.Write(e.Data, e.Off); err != nil {
			return err
		}
	}
	return nil
}

// restoreVoters implements restore.Voters.
type restoreVoters struct{ *restoreTarget }

func (v restoreVoters) Begin(attempt mirror.Restore) error {
	return v.step(func() error {
		v.hasBegun = true
		return v.record.BeginRestore(attempt, v.storage.host.world.wall())
	})
}

func (v restoreVoters) Complete(attempt mirror.Restore, result mirror.Restored) error {
	return v.step(func() error {
		v.isComplete = true
		v.record.Follower.Every = 1 // as readmit has it
		return v.record.CompleteRestore(attempt, result)
	})
}
